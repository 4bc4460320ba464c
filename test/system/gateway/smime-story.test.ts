/**
 * The core function, end to end through a running gateway with OpenSSL as the external user: outgoing mail is signed
 * and encrypted, and incoming mail is decrypted and verified.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  CONDITIONAL_PROCEDURES,
  describedClient,
} from '#test/support/node/admin/server/rest/described-client.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
let gateway: Gateway;
let partner: OpensslPartner;

before(async () => {
  gateway = await runGateway();
  partner = opensslPartner(bob);
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
    fileName: 'bob.pem',
    base64: partner.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
  assert.equal(report.entries[0]?.outcome, 'imported');
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
});

const buildMessage = (subject: string, body: string, headers = ''): string =>
  `From: Alice <${alice}>\r\nTo: ${bob}\r\nSubject: ${subject}\r\n${headers}Message-ID: <${subject}@example.org>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n\r\n${body}\r\n`;

describe('a message to a recipient with a certificate', () => {
  it('is signed and encrypted, and OpenSSL decrypts and verifies it', async () => {
    const reply = await submit(gateway.insidePort, {
      from: alice,
      to: [bob],
      mail: buildMessage('out1', 'Grüße, secret plans'),
    });
    assert.match(reply, /^250 2\.0\.0/);
    const mail = await gateway.arrival(bob);
    assert.match(mail.text, /smime-type=enveloped-data/);
    assert.ok(!mail.text.includes('secret plans'));
    partner.file('out1.eml', mail.raw);
    const decrypted = partner.run([
      'cms',
      '-decrypt',
      '-in',
      'out1.eml',
      '-recip',
      'cert.pem',
      '-inkey',
      'key.pem',
    ]);
    assert.match(decrypted.toString('latin1'), /multipart\/signed/);
    partner.file('signed.eml', decrypted);
    partner.file('root.pem', (await exportOwnCas(gateway)).root);
    const content = partner.run([
      'cms',
      '-verify',
      '-in',
      'signed.eml',
      '-CAfile',
      'root.pem',
      '-purpose',
      'smimesign',
      '-signer',
      'signer.pem',
    ]);
    assert.ok(content.toString('latin1').includes(Buffer.from('Grüße, secret plans\r\n').toString('base64')));
    const signer = partner.run(['x509', '-in', 'signer.pem', '-noout', '-email']).toString();
    assert.equal(signer.trim(), alice);
  });

  it('gets an encrypted reply, which is decrypted and given a status', async () => {
    // OpenSSL can extract the certificates from Alice's signature. Her encryption certificate is then exported.
    partner.run([
      'cms',
      '-verify',
      '-in',
      'signed.eml',
      '-CAfile',
      'root.pem',
      '-certsout',
      'all.pem',
      '-out',
      '/dev/null',
    ]);
    const found = await gateway.admin.query<{ rows: { id: string; usage: string[] }[] }>(
      'certificates.list',
      { search: alice, kind: 'own' },
    );
    const encryption = found.rows.find((row) => row.usage.includes('encrypt'));
    const pem = await gateway.admin.query<{ base64: string }>('certificates.export', {
      id: encryption?.id,
      format: 'pem',
    });
    partner.file('alice.pem', Buffer.from(pem.base64, 'base64'));
    partner.file('answer.txt', 'Content-Type: text/plain\r\n\r\nthe answer is 42\r\n');
    const signed = partner.run([
      'cms',
      '-sign',
      '-in',
      'answer.txt',
      '-signer',
      'cert.pem',
      '-inkey',
      'key.pem',
      '-md',
      'sha256',
    ]);
    partner.file('answer.signed', signed);
    const mail = partner.run([
      'cms',
      '-encrypt',
      '-aes256',
      '-in',
      'answer.signed',
      '-from',
      bob,
      '-to',
      alice,
      '-subject',
      'answer',
      'alice.pem',
    ]);
    await submit(gateway.outsidePort, {
      from: bob,
      to: [alice],
      mail: mail.toString('latin1').replace(/\r?\n/g, '\r\n'),
    });
    const arrived = await gateway.arrival(alice, (m) => m.text.includes('answer'));
    assert.match(arrived.text, /the answer is 42/);
    assert.match(arrived.text, /^X-Sealgate-Status: [\s\S]*status=decrypted-verified[\s\S]*mac=/m);
    assert.match(arrived.text, /X-Sealgate-Report: [\s\S]*Valid signature of the sender/);
  });

  for (const { sizeBytes, cipher } of [
    { sizeBytes: 700_000, cipher: '-aes256' },
    { sizeBytes: 4_000_000, cipher: '-aes-256-gcm' }, // Once encoded, it is too large to be kept in memory.
  ]) {
    it(`carries a file of ${sizeBytes} bytes in both directions`, async () => {
      const id = `file${sizeBytes}`;
      const file = randomBytes(sizeBytes).toString('base64').replace(/.{76}/g, '$&\r\n');
      const body = `--b\r\n\r\nGrüße\r\n--b\r\nContent-Type: image/png\r\nContent-Transfer-Encoding: base64\r\n\r\n${file}\r\n--b--`;
      const mail = buildMessage(id, body).replace('text/plain; charset=utf-8', 'multipart/mixed; boundary=b');
      await submit(gateway.insidePort, { from: alice, to: [bob], mail });
      const cms = (args: string, input: Buffer): Buffer => partner.run(['cms', ...args.split(' ')], input);
      const { raw } = await gateway.arrival(bob, ({ text }) => text.includes(`<${id}@`));
      const content = cms('-verify -CAfile root.pem', cms('-decrypt -recip cert.pem -inkey key.pem', raw));
      assert.ok(content.includes(file));

      const entity = Buffer.from(`Content-Type: multipart/mixed; boundary=b\r\n\r\n${body}\r\n`);
      const signed = cms('-sign -signer cert.pem -inkey key.pem', entity);
      const reply = cms(`-encrypt ${cipher} -from ${bob} -to ${alice} -subject ${id} alice.pem`, signed);
      await submit(gateway.outsidePort, {
        from: bob,
        to: [alice],
        mail: reply.toString().replace(/\r?\n/g, '\r\n'),
      });
      const { text } = await gateway.arrival(alice, (message) => message.text.includes(id));
      assert.match(text.slice(0, 4000), /status=decrypted-verified/);
      assert.ok(text.includes(file));
    });
  }
});

describe('an API client that queries the resulting traces and certificates', () => {
  it('gets responses that match the OpenAPI document', async () => {
    const input = { name: 'reader', scope: ['read'], days: 1, reason: 'test' };
    const { token } = await gateway.admin.mutate<{ token: string }>('tokens.make', input);
    const { call, readAll } = await describedClient(gateway.webUrl, token);
    const listMessages = async () => (await call<{ rows: { spoolId: string }[] }>('mails.list')).rows;
    await until(
      async () => (await listMessages()).length > 0,
      60_000,
      () => 'no mail is listed',
    );
    // The client fails if a response does not match its schema.
    await readAll(CONDITIONAL_PROCEDURES);
    for (const { spoolId } of await listMessages()) await call('mails.get', { spoolId });
    for (const { id } of (await call<{ rows: { id: string }[] }>('certificates.list')).rows) {
      await call('certificates.get', { id });
      await call('audit.history', { of: 'certificate', id });
    }
    for (const procedure of [
      'directory.about',
      'directory.person',
      'certificates.recoverable',
      'erasure.preview',
      'queue.explainRoute',
    ])
      await call(procedure, { address: alice });
  });
});
