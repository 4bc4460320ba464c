/**
 * Malformed messages from scripts and legacy programs, sent to OpenSSL and GnuPG recipients. Each must show its text
 * when it is decrypted, verified and parsed by programs that share no code with Sealgate.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { readByPython } from '#test/support/mail-reader.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const pat = 'pat@pgp.example';
let gateway: Gateway;
let openssl: OpensslPartner;
let gnupg: GnupgPartner;

async function importFile(fileName: string, file: Buffer): Promise<void> {
  const upload = { fileName, base64: file.toString('base64'), password: '', reason: 'test' };
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', upload);
  assert.equal(report.entries[0]?.outcome, 'imported', JSON.stringify(report));
}

before(async () => {
  gateway = await runGateway();
  openssl = opensslPartner(bob);
  gnupg = gnupgPartner(pat);
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  await importFile('bob.pem', openssl.certificate);
  await importFile('pat.asc', gnupg.run(['--armor', '--export', pat]));
});
after(async () => {
  await gateway?.remove();
  openssl?.remove();
  gnupg?.remove();
});

/** Without From and To, in Latin-1. */
const SAMPLES = [
  { subject: 'report', mail: 'Subject: report\r\nAll 14 backups failed.\r\nCall me.\r\n', text: 'All 14 backups failed.' },
  { subject: 'host', mail: 'Subject: host\r\nServer: db1 is down\r\n', text: 'Server: db1 is down' },
  { subject: 'für Müller', mail: 'Subject: f\xfcr M\xfcller\r\n\r\nGr\xfc\xdfe\r\n', text: 'Grüße' },
  { subject: 'type', mail: 'Subject: type\r\nContent-Type: text\r\n\r\nhello\r\n', text: 'hello' },
  {
    subject: 'parts',
    mail: 'Subject: parts\r\nUser-Agent: x\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nno header\r\n--b--\r\nfooter 7\r\n',
    text: 'no header',
  },
]; // biome-ignore format: a table

/** Decrypts and verifies as the recipient, and returns the content. */
const DECRYPT = {
  [bob]: (raw: Buffer): Buffer => {
    openssl.file('in.eml', raw);
    const signed = openssl.run([
      'cms',
      '-decrypt',
      '-in',
      'in.eml',
      '-recip',
      'cert.pem',
      '-inkey',
      'key.pem',
    ]);
    openssl.file('signed.eml', signed);
    return openssl.run(['cms', '-verify', '-noverify', '-in', 'signed.eml']);
  },
  [pat]: (raw: Buffer): Buffer => {
    const armour = /-----BEGIN PGP MESSAGE-----[\s\S]*-----END PGP MESSAGE-----/.exec(raw.toString('latin1'));
    return Buffer.from(gnupg.decrypt(armour?.[0] ?? '').output);
  },
};

describe('a malformed message', () => {
  it('reaches external recipients with its text and subject', async () => {
    const decrypted: Buffer[] = [];
    const expected: (typeof SAMPLES)[number][] = [];
    for (const [to, decrypt] of Object.entries(DECRYPT)) {
      for (const [n, sample] of SAMPLES.entries()) {
        const id = `<odd-${n}-${to}>`;
        const mail = Buffer.from(
          `Message-ID: ${id}\r\nFrom: ${alice}\r\nTo: ${to}\r\n${sample.mail}`,
          'latin1',
        );
        await submit(gateway.insidePort, { from: alice, to: [to], mail });
        decrypted.push(decrypt((await gateway.arrival(to, ({ text }) => text.includes(id))).raw));
        expected.push(sample);
      }
    }
    readByPython(decrypted).forEach(({ texts, fields }, i) => {
      const diagnostic = `${decrypted[i]}`;
      assert.ok(texts.join('\n').includes(expected[i]!.text), diagnostic);
      assert.deepEqual(fields.Subject, [expected[i]!.subject], diagnostic);
      assert.doesNotMatch(diagnostic, /User-Agent/);
    });
  });
});
