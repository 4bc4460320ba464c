/**
 * The key server of a running gateway: a separate process that requests each key from the gateway.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';
import { freePort } from '#test/support/free-port.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

const WAIT_MS = 60_000;
let gateway: Gateway;
let server: string;
let ldapPort: number;

before(async () => {
  const port = await freePort();
  ldapPort = await freePort();
  server = `http://127.0.0.1:${port}`;
  gateway = await runGateway({ publish: { port, ldapPort } });
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  const alice = { address: 'alice@example.org', technology: 'openpgp', reason: 'test' };
  await gateway.admin.mutate('certificates.createKeys', alice);
});
after(() => gateway?.remove());

describe('the key server of a gateway', () => {
  it('reports that it is ready', async () => {
    const readProcessState = async (): Promise<string | undefined> => {
      const { status } = await gateway.admin.query<{ status: GatewayStatus }>('status.overview', undefined);
      return status.processes.find(({ name }) => name === 'publish')?.state;
    };
    await until(
      async () => (await readProcessState()) === 'ready',
      WAIT_MS,
      () => gateway.output(),
    );
  });

  it('serves an internal user’s key over LDAP', async () => {
    const args = [
      '-x',
      '-LLL',
      '-H',
      `ldap://127.0.0.1:${ldapPort}`,
      '-b',
      '',
      '(mail=alice@example.org)',
      'gpgMailbox',
    ];
    const { stdout } = await promisify(execFile)('ldapsearch', args);
    assert.match(stdout, /^gpgMailbox: alice@example\.org$/m);
  });

  it("serves an internal user's key by WKD, and responds with 404 for other names and paths", async () => {
    const directory = `${server}/.well-known/openpgpkey/example.org`;
    const key = await fetch(`${directory}/hu/${wkdName('alice')}?l=alice`);
    assert.equal(key.status, 200);
    assert.equal(key.headers.get('content-type'), 'application/octet-stream');
    assert.ok((await key.arrayBuffer()).byteLength > 300);
    assert.equal((await fetch(`${directory}/policy`)).status, 200);
    const paths = [
      `hu/${wkdName('bert')}?l=bert`,
      `hu/${wkdName('alice')}?l=bert`,
      'hu/',
      '../../trpc/status.overview',
    ];
    for (const path of paths) {
      const response = await fetch(`${directory}/${path}`);
      assert.equal(response.status, 404, path);
      assert.equal(await response.text(), 'Not found.\n', path);
    }
  });
});
