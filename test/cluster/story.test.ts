/**
 * Three gateways form a cluster. A change on one appears on all, and all process mail with the same keys.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { REQUEST_HEADER } from '#node/admin/server/api/request-guard.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { filesContaining } from '#test/support/consensus/redactions.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const REPLICATION_TIMEOUT_MS = 30_000;
const ALICE = 'alice@from-1.example';
const BOB = 'bob@partner.example';
let cluster: ScratchCluster;
let partner: OpensslPartner;

before(async () => {
  partner = opensslPartner(BOB);
  cluster = await ScratchCluster.start();
});
after(async () => {
  await cluster?.remove();
  partner.remove();
});

describe('a cluster of three', () => {
  it('starts with one gateway, whose log continues unchanged', async () => {
    const file = join(cluster.folder, 'before.jsonl');
    const exportEventLines = async (): Promise<string[]> => {
      await succeeds(cli(cluster.first.settingsFile, 'audit', 'export', file));
      return readFileSync(file, 'utf8')
        .split('\n')
        .filter((line) => line.startsWith('{"event":'));
    };
    const linesBefore = await exportEventLines();
    await cluster.init();
    const status = await cluster.status(cluster.first);
    assert.deepEqual(
      status.members.map(({ name, role }) => ({ name, role })),
      [{ name: 'gw-1', role: 'voter' }],
    );
    assert.ok(linesBefore.length > 0);
    assert.deepEqual((await exportEventLines()).slice(0, linesBefore.length), linesBefore);
  });

  it('adds two more gateways, and then has three voters', async () => {
    await cluster.join();
    await cluster.join();
    await cluster.voting(3);
    for (const gateway of cluster.gateways) {
      await cluster.waitForStatus(
        gateway,
        ({ members, writable }) => writable && members.every((m) => m.alive),
      );
    }
  });

  it('shows a change made on any gateway on all', async () => {
    for (const [i, gateway] of cluster.gateways.entries()) {
      const domain = `from-${i + 1}.example`;
      await gateway.admin.mutate('people.addDomain', { domain, reason: 'test' });
      for (const other of cluster.gateways) {
        const isDomainListed = async (): Promise<boolean> => {
          const rows = await other.admin.query<{ domain: string }[]>('people.domains');
          return rows.some((row) => row.domain === domain);
        };
        await until(isDomainListed, REPLICATION_TIMEOUT_MS, () => `${domain} is not on another gateway`);
      }
    }
  });

  it('recognises an operator, a session and a token on another gateway immediately, and ends the session on all', async () => {
    const [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
    await allowPasswordOnly(first.admin);
    const operator = { id: 'otto', name: 'Otto', roles: ['auditor'] };
    const { password } = await first.admin.mutate<{ password: string }>('operators.create', operator);
    const post = (on: Gateway, path: string, body: object, more: Record<string, string> = {}) =>
      fetch(`${on.webUrl}/${path}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', [REQUEST_HEADER]: '1', ...more },
        body: JSON.stringify(body),
      });
    const signedIn = await post(second, 'trpc/session.signIn', { name: 'otto', password });
    const cookie = signedIn.headers.get('set-cookie')?.split(';')[0] ?? '';
    const isSignedIn = async ({ webUrl }: Gateway): Promise<boolean> =>
      (await (await fetch(`${webUrl}/trpc/session.current`, { headers: { cookie } })).text()).includes(
        'otto',
      );
    assert.deepEqual(
      await Promise.all(cluster.gateways.map(isSignedIn)),
      Array(3).fill(true),
      'signed in on all three',
    );
    await post(third, 'trpc/session.signOut', {}, { cookie });
    const isSignedOut = async (): Promise<boolean> =>
      !(await Promise.all(cluster.gateways.map(isSignedIn))).includes(true);
    await until(isSignedOut, REPLICATION_TIMEOUT_MS, () => cluster.output());
    const { token } = await first.admin.mutate<{ token: string }>('tokens.make', {
      name: 't',
      scope: ['read'],
    });
    const response = await post(third, 'api/v1/people/domains', {}, { authorization: `Bearer ${token}` });
    assert.equal(response.status, 200);
  });

  it('provisions a user once, although all gateways need the keys at the same moment', async () => {
    const imported = await cluster.gateways[1]!.admin.mutate<ImportReport>('certificates.import', {
      fileName: 'bob.pem',
      base64: partner.certificate.toString('base64'),
      password: '',
      reason: 'test',
    });
    assert.equal(imported.entries[0]?.outcome, 'imported');
    for (const gateway of cluster.gateways) {
      const hasCertificate = async (): Promise<boolean> => {
        const page = await gateway.admin.query<{ total: number }>('certificates.list', { search: BOB });
        return page.total === 1;
      };
      await until(hasCertificate, REPLICATION_TIMEOUT_MS, () => 'the certificate is not on another gateway');
    }
    await Promise.all(
      cluster.gateways.map((gateway, i) => {
        const mail = `From: Alice <${ALICE}>\r\nTo: ${BOB}\r\nSubject: hello ${i}\r\n\r\nsecret plans ${i}\r\n`;
        return submit(gateway.insidePort, { from: ALICE, to: [BOB], mail });
      }),
    );
    const signers: string[] = [];
    for (const [i, gateway] of cluster.gateways.entries()) {
      const { text, raw } = await gateway.arrival(BOB);
      assert.match(text, /smime-type=enveloped-data/);
      signers.push(getSigner(raw, `secret plans ${i}`));
    }
    assert.equal(new Set(signers).size, 1, signers.join('\n'));
  });

  it('accepts a request from another gateway to restart the peer process, which itself carries that request', async () => {
    await cluster.first.admin.mutate('system.restart', { gateway: 'gw-2', process: 'peer', reason: 'test' });
    assert.match(cluster.gateways[1]!.output(), /"processes":\["peer"\],"msg":"restart requested"/);
  });

  it('erases a user on all gateways, including one that was down', async () => {
    const [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
    const hasDataKey = async ({ layout }: Gateway): Promise<boolean> => {
      const ledger = createLedgerClient(layout.ledgerSocket);
      const names = await ledger.vault.names('data-key/person/').finally(() => ledger.close());
      return names.includes(`data-key/person/${ALICE}`);
    };
    const hasTraces = async ({ layout }: Gateway): Promise<boolean> => {
      const folders = [layout.trace, layout.traceReplicaIndexes].filter((folder) => existsSync(folder));
      return (await Promise.all(folders.map((folder) => filesContaining(folder, ALICE)))).flat().length > 0;
    };
    assert.equal(await hasDataKey(third), true);
    assert.equal(await hasTraces(third), true);
    await third.stop();
    await second.admin.mutate('erasure.erase', {
      address: ALICE,
      confirm: ALICE,
      despiteWaiting: true,
      reason: 'left',
    });
    await third.start();
    for (const gateway of [first, second, third]) {
      const isGone = async (): Promise<boolean> =>
        !(await hasDataKey(gateway)) &&
        !(await hasTraces(gateway)) &&
        (await gateway.admin.query<{ total: number }>('certificates.list', { search: ALICE })).total === 0;
      await until(isGone, REPLICATION_TIMEOUT_MS, () => cluster.output());
    }
  });
});

/** Decrypts a message as Bob and returns the certificate that signed it. */
function getSigner(raw: Buffer, content: string): string {
  partner.file('in.eml', raw);
  const keys = ['-recip', 'cert.pem', '-inkey', 'key.pem'];
  const decrypted = partner.run(['cms', '-decrypt', '-in', 'in.eml', ...keys]);
  partner.file('signed.eml', decrypted);
  const verify = ['cms', '-verify', '-in', 'signed.eml', '-noverify', '-signer', 'signer.pem'];
  assert.ok(partner.run(verify).toString('latin1').includes(content));
  return partner.run(['x509', '-in', 'signer.pem', '-noout', '-serial', '-subject']).toString('latin1');
}
