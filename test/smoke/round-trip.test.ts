/**
 * One message of each kind through a real gateway. The partners use OpenSSL, GnuPG and pdf.js.
 * Each reply is encrypted to the key that the message before it introduced.
 * @story
 */

import assert from 'node:assert/strict';
import { readlinkSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { CONTENT_RULE, DOCUMENT_MAIL } from '#test/support/gateway/document-mail.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { extractPdf, extractPdfPassword } from '#test/support/gateway/pdf-partner.ts';
import { pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { readByPdfJs } from '#test/support/node/formats/pdf/pdf-reader.ts';

const ALICE = 'alice@example.org';
const SMIME_PARTNER = 'bob@smime.example';
const OPENPGP_PARTNER = 'carol@openpgp.example';
const PDF_PARTNER = 'dave@no-keys.example';
const SECRET = 'The results are confidential.';
const REPLY = 'Content-Type: text/plain\r\n\r\nThank you for the results.\r\n';

let gateway: Gateway;
let openssl: OpensslPartner;
let gnupg: GnupgPartner;

async function importKey(fileName: string, key: Buffer): Promise<void> {
  const file = { fileName, base64: key.toString('base64'), password: '', reason: 'test' };
  const { entries } = await gateway.admin.mutate<ImportReport>('certificates.import', file);
  assert.equal(entries[0]?.outcome, 'imported');
}

async function exportKey(id: string | undefined, format: string): Promise<Buffer> {
  const { base64 } = await gateway.admin.query<{ base64: string }>('certificates.export', { id, format });
  return Buffer.from(base64, 'base64');
}

/** Sends the secret, and returns the message as it leaves the gateway. */
async function sendSecret(to: string): Promise<string> {
  await pdfStage(gateway).send({ to: [to], subject: 'Results', body: SECRET });
  const { text } = await gateway.arrival(to);
  assert.ok(!text.includes(SECRET));
  return text;
}

async function assertReplyIsVerified(from: string, entity: string): Promise<void> {
  const mail = `From: ${from}\nTo: ${ALICE}\nSubject: Re: Results\n${entity}`.replace(/\r?\n/g, '\r\n');
  await submit(gateway.outsidePort, { from, to: [ALICE], mail });
  const { text } = await gateway.arrival(ALICE, (message) => message.text.includes(`From: ${from}`));
  assert.match(text, /Thank you for the results\./);
  assert.match(text, /^X-Sealgate-Status: [\s\S]*?status=decrypted-verified/m);
}

before(async () => {
  gateway = await runGateway();
  openssl = opensslPartner(SMIME_PARTNER);
  gnupg = gnupgPartner(OPENPGP_PARTNER);
  await addOurDomain(gateway, 'example.org');
  await importKey('bob.pem', openssl.certificate);
  await importKey('carol.asc', gnupg.run(['--armor', '--export', OPENPGP_PARTNER]));
});
after(async () => {
  await gateway?.remove();
  openssl?.remove();
  gnupg?.remove();
});

describe('S/MIME', () => {
  const cms = (args: string, input: string | Buffer): Buffer =>
    openssl.run(['cms', ...args.split(' ')], input);

  it('OpenSSL decrypts and verifies an outgoing message', async () => {
    const signed = cms('-decrypt -recip cert.pem -inkey key.pem', await sendSecret(SMIME_PARTNER));
    openssl.file('root.pem', (await exportOwnCas(gateway)).root);
    const content = cms('-verify -CAfile root.pem -purpose smimesign -signer signer.pem', signed);
    assert.ok(content.includes(SECRET));
    assert.equal(openssl.run(['x509', '-in', 'signer.pem', '-noout', '-email']).toString().trim(), ALICE);
  });

  it('the gateway decrypts and verifies the reply', async () => {
    const { rows } = await gateway.admin.query<{ rows: { id: string; usage: string[] }[] }>(
      'certificates.list',
      { search: ALICE, kind: 'own' },
    );
    openssl.file(
      'alice.pem',
      await exportKey(rows.find(({ usage }) => usage.includes('encrypt'))?.id, 'pem'),
    );
    const signed = cms('-sign -signer cert.pem -inkey key.pem -md sha256', REPLY);
    await assertReplyIsVerified(SMIME_PARTNER, cms('-encrypt -aes256 alice.pem', signed).toString());
  });
});

describe('OpenPGP', () => {
  it('GnuPG decrypts and verifies an outgoing message', async () => {
    const request = { address: ALICE, technology: 'openpgp' };
    const [id] = await gateway.admin.mutate<string[]>('certificates.createKeys', request);
    gnupg.run(['--import'], await exportKey(id, 'openpgp-armored'));
    const { output, status } = gnupg.decrypt(await sendSecret(OPENPGP_PARTNER));
    assert.ok(output.includes(SECRET));
    assert.match(status, /GOODSIG \w+ .*alice@example\.org/);
  });

  it('the gateway decrypts and verifies the reply', async () => {
    const encrypted = gnupg.run(['--armor', '--sign', '--encrypt', '--recipient', ALICE], REPLY);
    await assertReplyIsVerified(
      OPENPGP_PARTNER,
      'MIME-Version: 1.0\nContent-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\n\n' +
        '--b\nContent-Type: application/pgp-encrypted\n\nVersion: 1\n\n' +
        `--b\nContent-Type: application/octet-stream\n\n${encrypted}\n--b--\n`,
    );
  });
});

describe('PDF', () => {
  it('a recipient without keys gets a PDF that only the password opens', async () => {
    const stage = pdfStage(gateway);
    const encrypt = { do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender', headers: 'copied' };
    await stage.publish([{ name: 'PDF', when: { always: true }, passes: [{ actions: [encrypt] }] }]);
    const id = await stage.send({ to: [PDF_PARTNER], subject: 'Results', body: SECRET });
    const pdf = extractPdf(await stage.waitForPdfMessage(PDF_PARTNER, id));
    const password = extractPdfPassword(await stage.waitForNotice(id), PDF_PARTNER);
    assert.ok((await readByPdfJs(pdf, password)).text.includes(SECRET));
    await assert.rejects(readByPdfJs(pdf, ''), { name: 'PasswordException' });
  });
});

describe('content rules', () => {
  it('a word in the attached PDF of a large message causes encryption', async () => {
    const encrypt = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
    await pdfStage(gateway).publish([{ ...CONTENT_RULE, passes: [{ actions: [encrypt] }] }]);
    const mail = DOCUMENT_MAIL.replace('alice@firm.example', ALICE).replace(
      'Hello\r\n',
      'Hello\r\n'.repeat(100_000),
    );
    await submit(gateway.insidePort, { from: ALICE, to: [SMIME_PARTNER], mail });
    const { text } = await gateway.arrival(SMIME_PARTNER, (message) => message.text.length > mail.length);
    assert.match(text, /^Content-Type: application\/pkcs7-mime/m);
  });
});

describe('the runtime', () => {
  // `npm run upstream` relies on this to try other versions of Node.js.
  it("the gateway's processes use the binary that runs the tests", () => {
    const supervisor = { name: 'supervisor', pid: gateway.process().pid! };
    const processes = [supervisor, ...listChildren(supervisor.pid)];
    for (const expected of ['receive', 'protect', 'send', 'keys', 'web'])
      assert.ok(
        processes.some(({ name }) => name === expected),
        expected,
      );
    for (const { name, pid } of processes)
      assert.equal(readlinkSync(`/proc/${pid}/exe`), process.execPath, name);
  });
});
