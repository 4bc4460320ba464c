/** Inline images, meetings and forwarded messages survive every kind of protection unchanged. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { unpackForPdf } from '#node/mail/pipeline/content/winmail.ts';
import { CLIENT_MESSAGES } from '#test/support/client-messages.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { pdfRequest, renderPdf, withPdf } from '#test/support/node/formats/pdf/pdf-tools.ts';
import { partsByPython } from '#test/support/part-list.ts';
import { type DecryptionStage, decryptionStage } from './decryption-stage.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const dora = 'dora@partner.example';
const createRuleSet = (...actions: object[]) => ({
  rules: [{ name: 'all', when: { always: true }, passes: [{ actions }] }],
});
const buildMessage = (from: string, to: string, content: string): string =>
  `From: ${from}\nTo: ${to}\nSubject: Hello\nMIME-Version: 1.0\n${content}`;
const toCrlfBytes = (message: string): Buffer => Buffer.from(message.replace(/\r?\n/g, '\r\n'));

let sending: SendingStage;
let receiving: DecryptionStage;
let partner: OpensslPartner;
const gpg = new Gnupg('gpg');
before(async () => {
  [sending, receiving] = await Promise.all([sendingStage(), decryptionStage()]);
  partner = opensslPartner(bob);
  await sending.importCertificate(partner.certificate);
  const curves = ['Key-Type: EDDSA', 'Key-Curve: ed25519', 'Subkey-Type: ECDH', 'Subkey-Curve: cv25519'];
  await sending.trust(gpg.makeKey(dora, curves));
});
after(async () => {
  gpg.close();
  partner?.remove();
  receiving?.remove();
  await sending?.stop();
});

/** The parts under the signature. */
function signedParts(entity: Buffer): unknown[][] {
  const [outer, ...rest] = partsByPython(entity);
  assert.equal(outer?.[1], 'multipart/signed');
  return rest.slice(0, -1).map(([depth, ...row]) => [Number(depth) - 1, ...row]);
}

const sendAndReceive = async (content: string, to: string): Promise<Buffer> => {
  const latin1 = toCrlfBytes(buildMessage(alice, to, content)).toString('latin1');
  const { mails } = await sending.send(latin1, [to]);
  return mails[0]?.bytes ?? assert.fail('nothing was sent');
};

for (const [name, content] of Object.entries(CLIENT_MESSAGES))
  describe(name, () => {
    const expected = partsByPython(toCrlfBytes(buildMessage(alice, bob, content)));

    it('is intact when it is signed', async () => {
      await sending.publish(createRuleSet({ do: 'sign' }));
      assert.deepEqual(signedParts(await sendAndReceive(content, bob)), expected);
    });

    it('is intact after OpenSSL and GnuPG have decrypted it', async () => {
      const encrypt = { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'back-to-sender' };
      await sending.publish(createRuleSet({ do: 'sign' }, encrypt));
      const smime = await sendAndReceive(content, bob);
      const inside = partner.run(['cms', '-decrypt', '-inkey', 'key.pem', '-recip', 'cert.pem'], smime);
      assert.deepEqual(signedParts(inside), expected);
      await sending.publish(createRuleSet(encrypt));
      const armour = /-----BEGIN PGP MESSAGE[\s\S]*END PGP MESSAGE-----/.exec(
        (await sendAndReceive(content, dora)).toString('latin1'),
      );
      assert.deepEqual(partsByPython(gpg.mustRun(['--decrypt'], armour?.[0] ?? '')), expected);
    });

    it('is intact after the gateway has decrypted it', async () => {
      const der = receiving
        .cmsEncrypt(toCrlfBytes(content), ['-aes-256-gcm'])
        .toString('base64')
        .replace(/.{76}/g, '$&\n');
      const type = 'application/pkcs7-mime; smime-type=authEnveloped-data; name=smime.p7m';
      const received = await receiving.read(
        buildMessage(bob, alice, `Content-Type: ${type}\nContent-Transfer-Encoding: base64\n\n${der}\n`),
      );
      assert.equal(received.version.verdict.encryption, 'opened');
      assert.deepEqual(partsByPython(concatChunks(received.version.octets.chunks())), expected);
    });

    it('shows its text, its meeting and its forwarded message in a PDF', () => {
      const message = toCrlfBytes(buildMessage(alice, bob, content));
      withPdf(renderPdf(message, unpackForPdf(pdfRequest(message))), (pdfFile) => {
        pdfFile.check();
        assert.match(pdfFile.text(), /Hello Bob/);
        if (content.includes('calendar')) assert.match(pdfFile.text(), /Plan für 2027/);
        if (content.includes('rfc822')) assert.match(pdfFile.text(), /Old letter/);
      });
    });
  });
