/**
 * Certificates that the gateway cannot renew expire in five days. The postmaster and their owners each get one notice.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { serverFiles } from '#test/support/node/admin/server/server-files.ts';

const OFFICER = 'officer@example.org';
const folder = mkdtempSync(join(tmpdir(), 'sealgate-ending-'));
const tlsFiles = serverFiles();
let gateway: Gateway | undefined;
after(async () => {
  await gateway?.remove();
  tlsFiles.remove();
  rmSync(folder, { recursive: true });
});

/** Self-signed and valid for five days. */
function createCertificate(address: string): { readonly p12: Buffer; readonly pem: Buffer } {
  const openssl = (args: readonly string[]): Buffer =>
    execFileSync('openssl', args, { cwd: folder, stdio: 'pipe' });
  const usage = ['basicConstraints=critical,CA:FALSE', 'keyUsage=digitalSignature,keyEncipherment'];
  const extensions = [...usage, `subjectAltName=email:${address}`].flatMap((extension) => [
    '-addext',
    extension,
  ]);
  const files = ['-keyout', 'own.key', '-out', 'own.pem'];
  const requestArgs = [
    'req',
    '-x509',
    '-newkey',
    'rsa:2048',
    '-nodes',
    '-days',
    '5',
    '-subj',
    `/CN=${address}`,
  ];
  openssl([...requestArgs, ...extensions, ...files]);
  const p12 = openssl([
    'pkcs12',
    '-export',
    '-in',
    'own.pem',
    '-inkey',
    'own.key',
    '-passout',
    'pass:secret',
  ]);
  return { p12, pem: openssl(['x509', '-in', 'own.pem']) };
}

it('notifies the postmaster of an expiring TLS certificate once, even after a restart', async () => {
  const tlsKey = tlsFiles.path('server.key');
  const tlsCertificate = tlsFiles.path('ending.pem');
  gateway = await runGateway({ receive: { postmaster: OFFICER, tlsCertificate, tlsKey } });
  await gateway.stop(); // On the very first start, the queue may not exist yet.
  await gateway.start();
  const mail = await gateway.arrival(OFFICER);
  assert.match(mail.text, /Subject: Email gateway: certificates expiring soon \(1\)/);
  assert.match(mail.text, /\d{4}-\d\d-\d\d {2}receive\.tlsCertificate/);
  await gateway.stop();
  await gateway.start();
  const { alarms } = await gateway.admin.query<{ alarms: Alert[] }>('status.overview');
  assert.ok(alarms.some(({ code }) => code === 'certificate-ending'));
  const { rows } = await gateway.admin.query<{ rows: unknown[] }>('audit.events', { search: 'EndingsTold' });
  assert.equal(rows.length, 1);
  assert.equal(gateway.delivered.filter(({ recipients }) => recipients.includes(OFFICER)).length, 1);
});

it('notifies the owner of an expiring certificate once, in the language of the mail domain, and never an external user', async () => {
  assert.ok(gateway);
  const anna = 'anna@example.org';
  const carl = 'carl@example.org';
  const bob = 'bob@partner.example';
  await addOurDomain(gateway, 'example.org');
  await gateway.admin.mutate('people.setDomainLanguage', { domain: 'example.org', language: 'de' });
  const file = { fileName: 'x', password: 'secret', reason: 'test' };
  const domainPkcs12 = createCertificate(domainKeysAddress('example.org')).p12;
  for (const bytes of [
    createCertificate(anna).p12,
    createCertificate(carl).pem,
    createCertificate(bob).pem,
    domainPkcs12,
  ])
    await gateway.admin.mutate('certificates.import', { ...file, base64: bytes.toString('base64') });
  await gateway.stop();
  await gateway.start();
  const mail = await gateway.arrival(anna);
  assert.match(mail.text, /Das E-Mail-Gateway kann Folgendes nicht automatisch erneuern/);
  assert.match(mail.text, /\d{4}-\d\d-\d\d {2}S\/MIME-Zertifikat/);
  await gateway.arrival(carl); // The gateway has only Carl's certificate, as if the key were on a smart card.
  const events = await gateway.admin.query<{ rows: unknown[] }>('audit.events', { search: 'OwnersTold' });
  assert.equal(events.rows.length, 1);
  assert.doesNotMatch(JSON.stringify(events.rows), /domain-/, 'no notice is sent for a domain certificate');
  const countDeliveredTo = (address: string): number =>
    gateway?.delivered.filter(({ recipients }) => recipients.includes(address)).length ?? 0;
  assert.equal(countDeliveredTo(anna), 1);
  assert.equal(countDeliveredTo(carl), 1);
  assert.equal(countDeliveredTo(bob), 0);
});
