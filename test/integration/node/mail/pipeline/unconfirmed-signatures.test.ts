/** A signature that only lacks trust is reported differently from a bad one, and never as valid. Signed by OpenSSL and GnuPG. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { hasForgedTag } from '#domain/mail/status/forged-status.ts';
import { removeGatewayTags } from '#domain/mail/status/subject-tags.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { ReadModels } from '#projections/read-models.ts';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';
import { recordEvents } from '#test/support/projections/history.ts';
import {
  bob,
  buildMessage,
  clearSigned,
  type DecryptionStage,
  decryptionStage,
  dora,
  multipart,
} from './decryption-stage.ts';

const TEXT = 'Content-Type: text/plain\r\n\r\npay 100\r\n';
let stage: DecryptionStage;
let ca: OpensslCa;
let models = new ReadModels();

before(async () => {
  ca = opensslCa('Unknown');
  ca.issue('bob', bob);
  stage = await decryptionStage((query) =>
    createCertificateValidator(models, localValidation(Date.now), Date.now).validateSigner(query),
  );
});
afterEach(() => {
  models = new ReadModels();
  stage.trustOverrides.clear();
});
after(() => {
  stage?.remove();
  ca?.remove();
});

function signWithSmime(...args: readonly string[]): string {
  const signer = ['-signer', 'bob.pem', '-inkey', 'bob.key', '-certfile', 'issuing.pem'];
  return clearSigned(TEXT, ca.run(['cms', '-sign', '-binary', '-outform', 'DER', ...signer, ...args], TEXT));
}

const signWithOpenPgp = (signer: string, part = TEXT): string =>
  multipart(
    'multipart/signed; protocol="application/pgp-signature"',
    part,
    `Content-Type: application/pgp-signature\r\n\r\n${stage.gpg(['-u', signer, '--armor', '--detach-sign'], part)}`,
  );

const readSubject = async (message: string): Promise<string> => (await stage.read(message)).subject;
const NOT_VALID = '[signature NOT valid] plans';

describe('an S/MIME signature from an unknown CA', () => {
  it('is tagged "issuer unknown", and has the status not-verified', async () => {
    const { subject, report, statusLine } = await stage.read(buildMessage(signWithSmime()));
    assert.equal(subject, '[signed, issuer unknown] plans');
    assert.match(report, /^The message is signed, but the sender's identity is not confirmed: the issuer/);
    assert.match(statusLine, /status=not-verified;.*problem=not-trusted;\s+unconfirmed=issuer-unknown;/s);
  });

  it('is NOT valid if the text is modified, the signer is not the sender, or the digest is weak', async () => {
    assert.equal(await readSubject(buildMessage(signWithSmime().replace('pay 100', 'pay 900'))), NOT_VALID);
    assert.equal(await readSubject(buildMessage(signWithSmime(), `From: ${dora}`)), NOT_VALID);
    assert.equal(await readSubject(buildMessage(signWithSmime('-md', 'sha1'))), NOT_VALID);
  });

  for (const name of ['bob', 'issuing', 'root']) {
    it(`is NOT valid once the certificate "${name}" is distrusted`, async () => {
      const der = ca.run(['x509', '-in', `${name}.pem`, '-outform', 'DER']);
      const facts = toCertificateDetails(readCertificate(der), null);
      const certificate = facts.sha256;
      const at = Date.now();
      const history = recordEvents(
        { certificate, event: { type: 'CertificateImported', origin: 'operator', ...facts, at } },
        { certificate, event: { type: 'CertificateDistrusted', at } },
      );
      for (const event of history) models.apply(event);
      assert.equal(await readSubject(buildMessage(signWithSmime())), NOT_VALID);
    });
  }
});

describe('an OpenPGP signature', () => {
  it('is tagged as unconfirmed if its key is unknown or not verified', async () => {
    assert.equal(await readSubject(buildMessage(signWithOpenPgp(dora))), '[signed, key unknown] plans');
    stage.trustOverrides.set(bob, { trusted: false });
    assert.equal(await readSubject(buildMessage(signWithOpenPgp(bob))), '[signed, key not verified] plans');
    assert.equal(
      await readSubject(buildMessage(signWithOpenPgp(bob).replace('pay 100', 'pay 900'))),
      NOT_VALID,
    );
  });

  it('is NOT valid if its key is revoked or distrusted', async () => {
    for (const blocked of ['revoked', 'not-trusted'] as const) {
      stage.trustOverrides.set(bob, { trusted: false, blocked });
      const { subject, version } = await stage.read(buildMessage(signWithOpenPgp(bob)));
      assert.equal(subject, NOT_VALID);
      assert.equal(version.verdict.problem, blocked);
    }
  });

  it('does not hide a modification if its key is unknown', async () => {
    const modified = signWithSmime().replace('pay 100', 'pay 900');
    const { subject, version } = await stage.read(buildMessage(signWithOpenPgp(dora, modified)));
    assert.equal(subject, NOT_VALID);
    assert.equal(version.verdict.problem, 'bytes-altered');
  });
});

it('removes the tags of unconfirmed signatures from replies, and detects them as forged in incoming mail, in every language', async () => {
  stage.trustOverrides.set(bob, { trusted: false });
  for (const entity of [signWithSmime(), signWithOpenPgp(bob), signWithOpenPgp(dora)]) {
    for (const language of LANGUAGES) {
      const { subject } = await stage.read(buildMessage(entity), language);
      assert.match(subject, /^\[.+, .+\] plans$/);
      assert.equal(removeGatewayTags(`Re: ${subject}`), 'Re: plans');
      const forged = await stage.read(buildMessage(TEXT).replace('Subject: plans', `Subject: ${subject}`));
      assert.ok(hasForgedTag(forged.version.entity.header), subject);
    }
  }
});
