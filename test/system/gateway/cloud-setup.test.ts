/**
 * Connecting a cloud mail server from the command line of a running gateway: the next steps that it suggests, and its
 * script, which runs against a simulated tenant (test/unit/domain/mail/cloud-setup/).
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { CloudServerRow } from '#node/admin/features/mail/cloud/cloud-service.ts';
import { exchangeTenant, type Tenant } from '#test/support/domain/mail/cloud-setup/exchange-tenant.ts';
import { runPowerShell } from '#test/support/domain/mail/cloud-setup/powershell.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const TENANT = 'a32d39e2-3702-4ff5-9628-31358774c091';
const GATEWAY_NAME = 'office.gateway.example.org';
const REASON = ['--reason', 'a test'] as const;
let gateway: Gateway;
before(async () => {
  gateway = await runGateway();
});
after(() => gateway?.remove());

const sealgate = (...args: string[]) => cli('--data', gateway.layout.root)(...args);
const inFolder = (name: string): string => join(gateway.folder, name);

/** Certificate and key in one file. */
function createIdentityFile(): string {
  const file = inFolder('office.pem');
  const subjectArgs = ['-subj', `/CN=${GATEWAY_NAME}`, '-addext', `subjectAltName=DNS:${GATEWAY_NAME}`];
  const outputArgs = ['-keyout', inFolder('key.pem'), '-out', inFolder('certificate.pem')];
  execFileSync(
    'openssl',
    ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '30', ...subjectArgs, ...outputArgs],
    {
      stdio: 'ignore',
    },
  );
  execFileSync('sh', ['-c', 'cat key.pem certificate.pem > office.pem'], { cwd: gateway.folder });
  return file;
}

async function generateScript(what: 'connect' | 'undo'): Promise<string> {
  const out = inFolder(`${what}.ps1`);
  await expectSuccess(sealgate('cloud', 'script', 'office', what, '--out', out));
  assert.equal(statSync(out).mode & 0o777, 0o600);
  return readFileSync(out, 'utf8');
}

describe('Exchange Online', () => {
  let tenant: Tenant;

  it("is added with Microsoft's default hosts for the domain", async () => {
    const added = await expectSuccess(
      sealgate(
        'cloud',
        'add',
        'office',
        'exchange',
        '--domains',
        'example.org',
        '--tenant',
        TENANT.toUpperCase(),
      ),
    );
    assert.match(added, /sealgate cloud steps office\n.* is a guess/);
    const addHyphenatedDomain = [
      'cloud',
      'add',
      'second',
      'exchange',
      '--domains',
      'my-company.example',
      '--tenant',
      TENANT,
    ];
    assert.match((await sealgate(...addHyphenatedDomain)).err, /cannot be derived.*--host/);
    const [row] = await gateway.admin.query<CloudServerRow[]>('cloud.list');
    assert.equal(row?.settings.host, 'example-org.mail.protection.outlook.com');
    assert.equal(row?.settings.tenantId, TENANT);
    const early = await sealgate('cloud', 'script', 'office', 'connect', '--out', inFolder('early.ps1'));
    assert.match(early.err, /First set the certificate/);
  });

  it('gets a certificate, and a script that connects the tenant', async () => {
    assert.match(
      await expectSuccess(sealgate('cloud', 'certificate', 'office', createIdentityFile())),
      new RegExp(GATEWAY_NAME),
    );
    assert.match(
      await expectSuccess(sealgate('cloud', 'steps', 'office')),
      /x 2\. sealgate cloud set-certificate office/,
    );
    tenant = exchangeTenant(TENANT);
    tenant.acceptedDomains.push(GATEWAY_NAME);
    const result = runPowerShell(await generateScript('connect'), { switches: [], call: tenant.call });
    assert.equal(result.error, null);
    const [inboundConnector] = tenant.inbound;
    assert.equal(inboundConnector?.TlsSenderCertificateName, GATEWAY_NAME);
  });

  it('cannot have its return route enabled before a test bounce has been delivered', async () => {
    const refused = await sealgate('cloud', 'return', 'office', 'on', ...REASON);
    assert.equal(refused.code, 1);
    assert.match(refused.err, /A test bounce must be delivered first/);
  });

  it('picks up a new secret token when the script runs again, while the old one stays valid', async () => {
    const readExceptionWords = (): unknown =>
      tenant.rules.find(({ Name }) => Name === 'Sealgate office: out')?.ExceptIfHeaderContainsWords;
    const previousWords = readExceptionWords();
    await expectSuccess(sealgate('cloud', 'word', 'office', 'outgoing', ...REASON));
    runPowerShell(await generateScript('connect'), { switches: [], call: tenant.call });
    assert.notDeepEqual(readExceptionWords(), previousWords);
    const again = await sealgate('cloud', 'word', 'office', 'outgoing', ...REASON);
    assert.equal(again.code, 1, 'a third secret would invalidate the one that the rules still use');
    await expectSuccess(sealgate('cloud', 'drop-word', 'office', 'outgoing', ...REASON));
  });

  it('is disconnected without leaving anything behind', async () => {
    const result = runPowerShell(await generateScript('undo'), { switches: ['Finish'], call: tenant.call });
    assert.equal(result.error, null);
    assert.deepEqual(tenant.outbound, []);
    assert.deepEqual(tenant.inbound, []);
    assert.deepEqual(tenant.rules, []);
    assert.deepEqual(tenant.sealers, []);
    await expectSuccess(sealgate('cloud', 'remove', 'office', ...REASON));
    assert.match(await expectSuccess(sealgate('cloud')), /No cloud mail servers are configured/);
  });
});

describe('Google Workspace', () => {
  it('has setup steps that list the settings to enter, with one secret token for both directions', async () => {
    await expectSuccess(
      sealgate('cloud', 'add', 'school', 'google', '--domains', 'school.example', '--mx', 'cloud'),
    );
    const steps = await expectSuccess(sealgate('cloud', 'steps', 'school'));
    assert.equal(steps.match(/Account types to affect: Users, Groups and Unrecognized/g)?.length, 2);
    assert.match(steps, /Host name: gateway\.example\.org/);
    const [, inside] = /header: X-Sealgate-From-Inside\n.*value: ([a-z0-9]{32})/.exec(steps) ?? [];
    const [, outside] = /header: X-Sealgate-From-Outside\n.*value: ([a-z0-9]{32})/.exec(steps) ?? [];
    assert.notEqual(inside, undefined);
    assert.equal(outside, inside);
    const refused = await sealgate('cloud', 'script', 'school', 'connect', '--out', inFolder('none.ps1'));
    assert.match(refused.err, /not Exchange Online/);
  });

  it('needs its account password again if that would be sent to a different server', async () => {
    const password = inFolder('password');
    execFileSync('sh', ['-c', 'printf secret > password'], { cwd: gateway.folder });
    const user = ['--user', 'relay@school.example', '--password-file', password];
    await expectSuccess(sealgate('cloud', 'change', 'school', ...user, ...REASON));
    await expectSuccess(sealgate('cloud', 'change', 'school', '--way-out', 'tenant', ...REASON));
    const elsewhere = await sealgate('cloud', 'change', 'school', '--relay-host', 'evil.example', ...REASON);
    assert.match(elsewhere.err, /Enter this user's password/);
  });
});
