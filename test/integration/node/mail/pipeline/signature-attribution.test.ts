/** Whom a signature is attributed to, and what the recipient is told. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import {
  bob,
  buildMessage,
  clearSigned,
  type DecryptionStage,
  decryptionStage,
  dora,
  multipart,
  pgpEncrypted,
  pkcs7,
} from './decryption-stage.ts';

const PART = 'Content-Type: text/plain\r\n\r\nhello alice\r\n';
const toLf = (text: string): string => text.replace(/\r\n/g, '\n');

let stage: DecryptionStage;
before(async () => {
  stage = await decryptionStage();
});
after(() => stage?.remove());

const signedBy = (signer: string, entity = PART): string =>
  clearSigned(entity, stage.cmsSign(entity, [], signer));

/** RFC 3156 §5; `protocol` may be left out. */
function pgpSigned(
  entity: string,
  signer = bob,
  protocol = '; protocol="application/pgp-signature"',
): string {
  const content = entity.replace(/\r\n$/, '');
  const signature = stage.gpg(['--local-user', signer, '--armor', '--detach-sign'], content);
  const part = `Content-Type: application/pgp-signature\r\n\r\n${signature.toString().replace(/\r?\n/g, '\r\n')}`;
  return multipart(`multipart/signed; micalg=pgp-sha512${protocol}`, content, part);
}
const encryptWithPgp = (entity: string): string => pgpEncrypted(stage.gpg(['--armor', '--encrypt'], entity));

describe('a signature around an encryption', () => {
  const encryptedPart = (): string => pkcs7(stage.cmsEncrypt(PART, ['-aes-256-gcm']));
  const variants: Readonly<Record<string, () => string>> = {
    'S/MIME, opaque': () => pkcs7(stage.cmsSign(encryptedPart())),
    'S/MIME, clear': () => signedBy(bob, encryptedPart()),
    'S/MIME around OpenPGP': () => signedBy(bob, encryptWithPgp(PART)),
    'OpenPGP around OpenPGP': () => pgpSigned(encryptWithPgp(PART)),
    'between two encryptions': () => pkcs7(stage.cmsEncrypt(signedBy(bob, encryptedPart()))),
  };
  for (const [name, entity] of Object.entries(variants)) {
    it(`is not reported as proof of authorship: ${name}`, async () => {
      const read = await stage.read(buildMessage(entity()));
      assert.match(read.text, /hello alice/);
      assert.equal(read.status, 'decrypted-not-verified');
      assert.equal(read.version.verdict.problem, 'around-encryption');
      assert.match(
        read.report,
        new RegExp(`Signed outside the encryption by ${bob} .* does not prove who wrote`),
      );
      assert.doesNotMatch(read.report, /NOT valid|Valid signature/);
      assert.equal(read.subject, '[encrypted, signed outside the encryption] plans');
    });
  }

  it('is NOT valid when it is not by the sender', async () => {
    const read = await stage.read(buildMessage(signedBy(dora, encryptedPart())));
    assert.equal(read.subject, '[encrypted, signature NOT valid] plans');
  });

  it('does not hide a bad signature inside', async () => {
    const read = await stage.read(buildMessage(signedBy(bob, pkcs7(stage.cmsEncrypt(signedBy(dora))))));
    assert.match(read.report, new RegExp(`NOT valid: the signer is not the sender: ${dora}`));
  });

  it('does not invalidate the one inside', async () => {
    const read = await stage.read(buildMessage(signedBy(dora, pkcs7(stage.cmsEncrypt(signedBy(bob))))));
    assert.equal(read.status, 'decrypted-verified');
    assert.match(read.report, new RegExp(`Valid signature of the sender: ${bob}`));
  });
});

describe('an OpenPGP signature from a clock that is an hour ahead', () => {
  it('is reported as dated in the future', async () => {
    const fakedTime = ['--faked-system-time', `${Math.floor(Date.now() / 1000) + 3600}`];
    const armour = stage.gpg([...fakedTime, '--local-user', bob, '--armor', '--sign', '--encrypt'], PART);
    const read = await stage.read(buildMessage(pgpEncrypted(armour)));
    assert.equal(read.status, 'decrypted-not-verified');
    assert.equal(read.version.verdict.problem, 'future-dated');
    assert.match(read.report, /it is dated in the future/);
  });
});

describe('a message with two signatures', () => {
  for (const [name, inner, outer] of [
    ['outside', dora, bob],
    ['inside', bob, dora],
  ] as const) {
    it(`is valid if the sender's signature is ${name}`, async () => {
      const twice = signedBy(outer, signedBy(inner));
      for (const entity of [
        twice,
        pkcs7(stage.cmsEncrypt(twice)),
        pkcs7(stage.cmsSign(signedBy(inner), undefined, outer)),
      ]) {
        const read = await stage.read(buildMessage(entity));
        assert.match(read.report, new RegExp(`Valid signature of the sender: ${bob}`));
      }
    });
  }

  it('is not valid if both are by others', async () => {
    const read = await stage.read(buildMessage(signedBy(dora, signedBy(dora))));
    assert.equal(read.status, 'not-verified');
    assert.equal(read.version.verdict.problem, 'address-mismatch');
    assert.match(read.report, new RegExp(`not the sender: ${dora}`));
  });
});

describe('a message that is sent on behalf of another user (RFC 8550 §3)', () => {
  const fields = `From: Boss <${bob}>\r\nSender: Dora <${dora}>`;
  for (const [name, entity] of [
    ['S/MIME', () => signedBy(dora)],
    ['OpenPGP', () => pgpSigned(PART, dora)],
    ['S/MIME, encrypted', () => pkcs7(stage.cmsEncrypt(signedBy(dora)))],
  ] as const) {
    it(`names both, and does not count as a plain signature by the sender: ${name}`, async () => {
      const read = await stage.read(buildMessage(entity(), fields));
      assert.match(read.report, new RegExp(`Signed by ${dora} \\(.*\\), sent on behalf of ${bob}`));
      assert.doesNotMatch(read.report, /NOT valid|Valid signature/);
      assert.notEqual(read.version.verdict.signature, 'valid');
      assert.match(read.subject, /\[.*on behalf.*\] plans/);
    });
  }

  it('is not valid if neither of them signed it', async () => {
    const read = await stage.read(
      buildMessage(signedBy(bob), `From: Boss <x@partner.example>\r\nSender: <${dora}>`),
    );
    assert.equal(read.status, 'not-verified');
    assert.equal(read.subject, '[signer is not the sender] plans');
  });

  it('is still reported as altered if it was', async () => {
    const read = await stage.read(buildMessage(signedBy(dora).replace('hello alice', 'hello carol'), fields));
    assert.match(read.report, /NOT valid: the message was changed/);
  });
});

describe('a signer with several addresses', () => {
  it('is identified by the address that the message is from', async () => {
    const names = `subjectAltName=email:private@home.example,email:${bob}`;
    const read = await stage.read(buildMessage(clearSigned(PART, stage.cmsSignAs(names, PART))));
    assert.match(read.report, new RegExp(`Valid signature of the sender: ${bob}`));
    assert.match(read.statusLine, new RegExp(`signer=${bob}`));
  });
});

describe('line endings inside an encryption', () => {
  it('may be LF where CRLF was signed', async () => {
    for (const entity of [
      pkcs7(stage.cmsEncrypt(toLf(signedBy(bob)))),
      encryptWithPgp(toLf(pgpSigned(PART))),
    ]) {
      const read = await stage.read(buildMessage(entity));
      assert.equal(read.status, 'decrypted-verified', read.report);
    }
  });

  it('may be LF where LF was signed', async () => {
    const bare = toLf(PART);
    const entity = toLf(clearSigned(bare, stage.cmsSign(bare, [])));
    const read = await stage.read(buildMessage(pkcs7(stage.cmsEncrypt(entity))));
    assert.equal(read.status, 'decrypted-verified', read.report);
  });

  it('are the only change that is tolerated', async () => {
    const changed = toLf(signedBy(bob)).replace('hello alice', 'hello carol');
    const read = await stage.read(buildMessage(pkcs7(stage.cmsEncrypt(changed))));
    assert.equal(read.status, 'decrypted-not-verified');
    assert.equal(read.version.verdict.problem, 'bytes-altered');
  });
});

describe('a multipart/signed without its protocol parameter', () => {
  it('is verified according to its actual signature type', async () => {
    const wrong = '; protocol="application/pkcs7-signature"';
    for (const entity of [
      pgpSigned(PART, bob, ''),
      pgpSigned(PART, bob, wrong),
      clearSigned(PART, stage.cmsSign(PART, []), ''),
      pgpSigned(PART, bob, '').replace(
        'application/pgp-signature',
        'application/octet-stream; name=signature.asc',
      ),
    ]) {
      const read = await stage.read(buildMessage(entity));
      assert.equal(read.status, 'verified', read.report);
    }
  });
});

describe('a post to a mailing list that replaces From', () => {
  const fields = 'From: Bob via Tools <tools@lists.example>';
  const FOOTER = 'Content-Type: text/plain\r\n\r\nTo unsubscribe, write to us.';

  it('is tagged "signer is not the sender", and is not verified', async () => {
    for (const entity of [signedBy(bob), pkcs7(stage.cmsSign(PART))]) {
      const read = await stage.read(buildMessage(entity, fields));
      assert.equal(read.status, 'not-verified');
      assert.equal(read.subject, '[signer is not the sender] plans');
      assert.match(
        read.report,
        new RegExp(`^The signature is intact, but the signer is not the sender: ${bob}`),
      );
      assert.doesNotMatch(read.report, /valid/i);
    }
  });

  it('is reported as partly signed if the list adds a footer', async () => {
    const read = await stage.read(buildMessage(multipart('multipart/mixed', signedBy(bob), FOOTER), fields));
    assert.equal(read.subject, '[signer is not the sender] plans');
    assert.match(read.report, /^Only part of the message is signed, and the signer is not the sender/);
  });

  it('is NOT valid if it was altered, even under an intact signature', async () => {
    const altered = signedBy(bob).replace('hello alice', 'hello carol');
    for (const entity of [altered, pkcs7(stage.cmsSign(altered, undefined, dora))])
      assert.equal((await stage.read(buildMessage(entity, fields))).subject, '[signature NOT valid] plans');
  });

  it('is NOT valid if the signer is revoked or not trusted', async () => {
    let problem: 'revoked' | 'not-trusted' = 'revoked';
    const identity = { name: 'CN=Bob', addresses: [bob], fingerprint: 'ab', issuer: null, claimedAtMs: null };
    const strict = await decryptionStage(async () => ({
      problem,
      identity,
      isIssuerUnknown: problem === 'not-trusted',
    }));
    try {
      for (problem of ['revoked', 'not-trusted'] as const)
        assert.equal(
          (await strict.read(buildMessage(signedBy(bob), fields))).subject,
          '[signature NOT valid] plans',
        );
    } finally {
      strict.remove();
    }
  });

  it('is NOT valid if the signed header names another sender', async () => {
    const inner = `From: <${dora}>\r\nSubject: plans\r\nContent-Type: text/plain; hp=clear\r\n\r\nhello\r\n`;
    assert.equal(
      (await stage.read(buildMessage(pkcs7(stage.cmsSign(inner))))).subject,
      '[signature NOT valid] plans',
    );
  });
});
