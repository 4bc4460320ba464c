/** The recipient sees any text beside the protected data, and any warning about a signature. */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { after, before, describe, it } from 'node:test';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { concatChunks, latin1Text } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { conversionNotices } from '#domain/mail/status/conversions.ts';
import en from '#locales/en/status.json' with { type: 'json' };
import { withStatusInBody } from '#node/mail/pipeline/rewrite/body-notices.ts';
import { withVisibleStatus } from '#node/mail/pipeline/rewrite/visible-status.ts';
import {
  bob,
  buildMessage,
  clearSigned,
  type DecryptionStage,
  decryptionStage,
  multipart,
  pgpEncrypted,
  pkcs7,
} from './decryption-stage.ts';

const ENTITY = 'Content-Type: text/plain\r\n\r\nPay 4711 euros.\r\n';
const DISCLAIMER = 'Offers are subject to contract.\r\n';

let stage: DecryptionStage;
before(async () => {
  stage = await decryptionStage();
});
after(() => stage?.remove());

describe('text beside the protected data', () => {
  const armour = (): string => stage.gpg(['-u', bob, '-sea'], ENTITY).toString();
  const pgpMime = (data: string): string => pgpEncrypted(Buffer.from(data));
  const buildEnveloped = (entity: string): string => pkcs7(stage.cmsEncrypt(entity));
  const buildSigned = (): string => clearSigned(ENTITY, stage.cmsSign(ENTITY, []));
  const PLACES: Record<string, (text: string) => string> = {
    'after the armour': (text) => pgpMime(armour() + text),
    'before the armour': (text) => pgpMime(text + armour()),
    'in the version part': (text) => pgpMime(armour()).replace('Version: 1', `$&\r\n${text}`),
    'in the epilogue': (text) => pgpMime(armour()) + text,
    'after armour that Exchange has encoded': (text) =>
      multipart(
        'multipart/mixed',
        'Content-Type: application/pgp-encrypted\r\n\r\nVersion: 1',
        pkcs7(Buffer.from(armour() + text), 'application/octet-stream'),
      ),
    'after S/MIME encryption': (text) => buildEnveloped(buildSigned()) + text,
    'after an opaque signature': (text) => pkcs7(stage.cmsSign(ENTITY)) + text,
    'after a signature inside the encryption': (text) => buildEnveloped(buildSigned() + text),
    'after the only part': (text) => multipart('multipart/mixed', buildEnveloped(buildSigned())) + text,
  };
  for (const [place, entity] of Object.entries(PLACES))
    it(`is attached, and does not count as signed: ${place}`, async () => {
      const { version, parts, files } = await stage.read(buildMessage(entity(DISCLAIMER)));
      assert.equal(parts[0]?.text.trim(), 'Pay 4711 euros.');
      assert.equal(files['unprotected-text.txt']?.toString().trim(), DISCLAIMER.trim());
      assert.equal(version.verdict.problem, 'part-only');
      assert.match(conversionNotices(version, 'en').join(), /unprotected-text\.txt/);
      const intact = await stage.read(buildMessage(entity('\r\n')));
      assert.equal(intact.version.verdict.signature, 'valid');
      assert.deepEqual(intact.files, {});
    });
});

describe('a clear signature', () => {
  const withSubject = (subject: string): string =>
    `Subject: ${subject}\r\n${ENTITY.replace('plain', 'plain; protected-headers="v1"')}`;
  const SIGN: Record<string, (entity: string) => string> = {
    OpenPGP: (entity) =>
      multipart(
        'multipart/signed; protocol="application/pgp-signature"',
        entity,
        `Content-Type: application/pgp-signature\r\n\r\n${stage.gpg(['-u', bob, '-ba'], entity)}`,
      ),
    'S/MIME': (entity) => clearSigned(entity, stage.cmsSign(entity, [])),
  };
  const tamperWith = (entity: string): string => entity.replace('Pay 4711', 'Pay 9711');
  const readWithVisibleStatus = async (entity: string, verify: object = {}) =>
    withVisibleStatus((await stage.read(buildMessage(entity))).version, {
      tagSubject: 'problems',
      ...verify,
    });

  for (const [technology, sign] of Object.entries(SIGN)) {
    it(`is removed if it would hide the warning: ${technology}`, async () => {
      const { octets, entity } = await readWithVisibleStatus(tamperWith(sign(withSubject('Invoice'))));
      const [text, original] = entity.children.map((part) =>
        latin1Text(concatChunks(decodedBody(octets, part))),
      );
      assert.doesNotMatch(latin1Text(concatChunks(octets.chunks())), /Invoice|protected-headers/);
      assert.deepEqual(entity.children.map(getFileName), ['', 'signed-original.eml.bin']);
      assert.equal(text, 'Pay 9711 euros.\r\n');
      assert.match(original ?? '', /multipart\/signed.*Subject: Invoice/s);
      const onlyInBody = await readWithVisibleStatus(tamperWith(sign(ENTITY)), {
        tagSubject: false,
        inBody: 'top',
      });
      assert.deepEqual(conversionNotices(onlyInBody, 'en'), [
        'The mail gateway removed the signature from this message. The signed original is attached as signed-original.eml.bin.',
      ]);
    });

    it(`is kept if it hides no warning: ${technology}`, async () => {
      for (const entity of [sign(withSubject('Invoice')), tamperWith(sign(ENTITY))])
        assert.equal((await readWithVisibleStatus(entity)).entity.contentType.value, 'multipart/signed');
    });
  }

  it('by an unconfirmed key is removed only if its subject imitates a tag', async (t) => {
    stage.trustOverrides.set(bob, { trusted: false });
    t.after(() => stage.trustOverrides.clear());
    const isRemoved = async (subject: string) =>
      (await readWithVisibleStatus(SIGN.OpenPGP!(withSubject(subject)))).signatureRemoved;
    assert.equal(await isRemoved('Invoice'), undefined);
    assert.equal(await isRemoved('[signature valid] Invoice'), 'unwrapped');
  });
});

describe('the status in a text of an unknown charset', () => {
  const unknown = ENTITY.replace('plain', 'plain; charset=x-unknown');
  const readWithStatusInBody = async (message: string) =>
    withStatusInBody((await stage.read(message)).version, {
      position: 'top',
      language: 'en',
      isFromOutside: true,
      scratch: tmpdir(),
    });

  it('is attached if it is a warning', async () => {
    const { octets, entity } = await readWithStatusInBody(
      buildMessage(pkcs7(stage.cmsSign(unknown)), 'From: eve@partner.example'),
    );
    assert.match(
      latin1Text(concatChunks(decodedBody(octets, entity.children[1]!))),
      /the signer is not the sender/,
    );
  });

  it('cannot be imitated', async () => {
    const { octets, entity } = await readWithStatusInBody(
      buildMessage(`${unknown}${en.report.valid} ${bob}\r\n`),
    );
    assert.match(Buffer.from(concatChunks(decodedBody(octets, entity))).toString(), /euros\.\s+\[…\]/);
  });
});
