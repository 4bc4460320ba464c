/** Interoperability with `openssl cms` in both directions, for every algorithm in our table that it supports. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { WEAK_CIPHERS } from '#domain/policy/rules/rule-set.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import type { ContentAlgorithm } from '#node/formats/crypto/cms/content-cipher.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import type { SendTransport } from '#node/formats/crypto/cms/key-transport.ts';
import { signDetached, signOpaque } from '#node/formats/crypto/cms/sign.ts';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import { chunkedContent, MAIL, open, read, request } from '#test/support/node/formats/crypto/cms/messages.ts';
import { type CmsKeyKind, CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';

const users = new CmsUsers();
writeFileSync(users.path('mail'), MAIL);

const SCHEMES: [key: CmsKeyKind, scheme: SignatureScheme, name: string][] = [
  ['rsa-2048', { scheme: 'rsa-pkcs1', hash: 'sha256' }, 'RSA with SHA-256'],
  ['rsa-2048', { scheme: 'rsa-pkcs1', hash: 'sha384' }, 'RSA with SHA-384'],
  ['rsa-3072', { scheme: 'rsa-pkcs1', hash: 'sha512' }, 'RSA with SHA-512'],
  ['rsa-2048', { scheme: 'rsa-pss', hash: 'sha256', saltBytes: 32 }, 'RSA-PSS with SHA-256'],
  ['rsa-3072', { scheme: 'rsa-pss', hash: 'sha512', saltBytes: 20 }, 'RSA-PSS with SHA-512'],
  ['p-256', { scheme: 'ecdsa', hash: 'sha256' }, 'ECDSA with SHA-256'],
  ['p-384', { scheme: 'ecdsa', hash: 'sha384' }, 'ECDSA with SHA-384'],
  ['p-521', { scheme: 'ecdsa', hash: 'sha512' }, 'ECDSA with SHA-512'],
  ['brainpool-256', { scheme: 'ecdsa', hash: 'sha256' }, 'ECDSA with SHA-256'],
];

describe('our signatures', () => {
  for (const [kind, scheme, name] of SCHEMES) {
    it(`are verified by openssl: ${kind}, ${name}`, async () => {
      const user = users.person(kind);
      const signRequest = { ...request(user, scheme), otherCertificates: [users.caDer] };
      writeFileSync(users.path('p7s'), await signDetached(chunkedContent(MAIL).chunks(), signRequest));
      users.openssl('cms -verify -binary -inform DER -in p7s -content mail -CAfile ca.pem -out out');
      assert.deepEqual(readFileSync(users.path('out')), MAIL);
      const opaque = toBuffer(await signOpaque(chunkedContent(MAIL, 11), signRequest));
      writeFileSync(users.path('p7m'), opaque);
      users.openssl('cms -verify -binary -inform DER -in p7m -CAfile ca.pem -out out');
      assert.deepEqual(readFileSync(users.path('out')), MAIL);
      const report = read(opaque);
      assert.equal(report.problem, null);
      assert.deepEqual(report.content, MAIL);
    });
  }
});

describe('separate certificates for signature and encryption', () => {
  it('are both sent, and the second is marked as preferred for replies (RFC 8551 §2.5.3)', async () => {
    const signer = users.person('p-256');
    const encryptionCert = users.person('rsa-2048').certificate;
    const signRequest = {
      ...request(signer, { scheme: 'ecdsa', hash: 'sha256' }),
      otherCertificates: [encryptionCert.der, users.caDer, encryptionCert.der],
      encryptionCertificate: encryptionCert,
    } as const;
    const cms = await signDetached([MAIL], signRequest);
    writeFileSync(users.path('p7s'), cms);
    users.openssl('cms -verify -binary -inform DER -in p7s -content mail -CAfile ca.pem -out out');
    const report = read(cms, MAIL);
    assert.equal(report.problem, null);
    assert.equal(report.certificates.length, 3, 'each certificate once');
    assert.equal(report.signers[0]?.encryptionCertificate?.sha256, encryptionCert.sha256);
    assert.equal(report.signers[0]?.certificate?.sha256, signer.certificate.sha256);
    const printed = users.openssl('cms -cmsout -inform DER -in p7s -print -noout').toString();
    const forOutlook =
      /object: [^\n]*1\.3\.6\.1\.4\.1\.311\.16\.4\)?\n[\s\S]{0,80}SEQUENCE[\s\S]*?INTEGER\s*:([0-9A-F]+)/;
    assert.equal(BigInt(`0x${forOutlook.exec(printed)?.[1]}`), BigInt(`0x${encryptionCert.serial}`));
  });
});

describe('algorithms that openssl 3.0 lacks in CMS', () => {
  it('Ed25519: openssl pkeyutl verifies the signature over the attributes (RFC 8419)', async () => {
    const user = users.person('ed25519');
    const signRequest = { ...request(user, { scheme: 'ed25519' }), otherCertificates: [users.caDer] };
    let signed: Uint8Array = new Uint8Array(0);
    const sign: typeof signRequest.sign = (scheme, tbs) => {
      signed = tbs;
      return signRequest.sign(scheme, tbs);
    };
    const cms = await signDetached(chunkedContent(MAIL).chunks(), { ...signRequest, sign });
    writeFileSync(users.path('tbs'), signed);
    writeFileSync(users.path('value'), cms.subarray(-64));
    users.openssl('pkeyutl -verify -rawin -pubin -inkey ed25519.pub -in tbs -sigfile value');
    const report = read(cms, MAIL);
    assert.equal(report.problem, null);
    assert.deepEqual(report.signers[0]?.algorithms, ['SHA-512', 'Ed25519']);
  });

  it('X25519: a message survives our own encryption and decryption (RFC 8418)', async () => {
    const user = users.person('x25519');
    const { certificate } = user;
    const recipients = [
      { certificate, transport: 'rsa-pkcs1', identifierType: 'issuer-and-serial' },
    ] as const;
    const cms = toBuffer(createEnvelope(chunkedContent(MAIL), { recipients, algorithm: 'aes-256-gcm' }));
    const decrypted = await open(users, user, cms);
    assert.equal(decrypted.outcome, 'opened');
    assert.deepEqual(decrypted.content, MAIL);
    assert.deepEqual(decrypted.algorithms, ['AES-256-GCM', 'ECDH-HKDF, AES-256 key wrap']);
  });
});

const OPENSSL_SIGN: [key: CmsKeyKind, options: string, reportedAlgorithm: string][] = [
  ['rsa-2048', '-md sha256', 'RSA with SHA-256'],
  ['rsa-2048', '-md sha224', 'RSA with SHA-224'],
  ['rsa-3072', '-md sha512', 'RSA with SHA-512'],
  ['rsa-2048', '-md sha256 -keyopt rsa_padding_mode:pss', 'RSA-PSS with SHA-256'],
  ['rsa-2048', '-md sha384 -keyopt rsa_padding_mode:pss -keyopt rsa_pss_saltlen:48', 'RSA-PSS with SHA-384'],
  ['p-256', '-md sha256', 'ECDSA with SHA-256'],
  ['p-384', '-md sha384', 'ECDSA with SHA-384'],
  ['p-521', '-md sha512', 'ECDSA with SHA-512'],
  ['dsa', '-md sha256', 'DSA with SHA-256'],
  ['rsa-2048', '-md sha256 -keyid', 'RSA with SHA-256'],
];

describe('signatures made by openssl', () => {
  for (const [kind, options, reportedAlgorithm] of OPENSSL_SIGN) {
    it(`are verified here: ${kind} ${options}`, () => {
      const sign = `cms -sign -binary -in mail -signer ${kind}.pem -inkey ${kind}.key ${options} -outform DER`;
      users.person(kind);
      const detached = read(users.openssl(sign), MAIL);
      assert.equal(detached.problem, null);
      assert.equal(detached.embedded, false);
      assert.ok(
        detached.signers[0]?.algorithms.includes(reportedAlgorithm),
        detached.signers[0]?.algorithms.join(),
      );
      // OpenSSL 3.0 cannot write PSS parameters while streaming.
      const streamed = options.includes('pss') ? [] : ['-nodetach -stream', '-nodetach -stream -indef'];
      for (const formOptions of ['-nodetach', ...streamed]) {
        const opaque = read(users.openssl(`${sign} ${formOptions}`));
        assert.equal(opaque.problem, null, formOptions);
        assert.deepEqual(opaque.content, MAIL);
      }
    });
  }

  it('report the signer and the signing time', () => {
    const user = users.person('rsa-2048');
    const cms = users.openssl(
      'cms -sign -binary -in mail -signer rsa-2048.pem -inkey rsa-2048.key -outform DER',
    );
    const [signer] = read(cms, MAIL).signers;
    assert.equal(signer?.certificate?.sha256, user.certificate.sha256);
    assert.ok(Math.abs((signer?.signingTimeMs ?? 0) - Date.now()) < 60_000);
    assert.ok((signer?.capabilities?.length ?? 0) > 3);
  });
});

/** The transport is ignored for EC keys, which use key agreement. */
const ENVELOPES: [CmsKeyKind, SendTransport, ContentAlgorithm][] = [
  ['rsa-2048', 'rsa-pkcs1', 'aes-256-cbc'],
  ['rsa-3072', 'rsa-pkcs1', 'aes-192-cbc'],
  ['rsa-2048', 'rsa-pkcs1', 'aes-128-cbc'],
  ['rsa-2048', 'rsa-oaep-sha1', 'aes-256-cbc'],
  ['rsa-2048', 'rsa-oaep-sha256', 'aes-256-cbc'],
  ['rsa-3072', 'rsa-oaep-sha512', 'aes-256-cbc'],
  ['p-256', 'rsa-pkcs1', 'aes-256-cbc'],
  ['p-384', 'rsa-pkcs1', 'aes-192-cbc'],
  ['p-521', 'rsa-pkcs1', 'aes-128-cbc'],
  ['brainpool-256', 'rsa-pkcs1', 'aes-256-cbc'],
  ['rsa-2048', 'rsa-pkcs1', 'aes-256-gcm'],
  ['rsa-2048', 'rsa-oaep-sha256', 'aes-128-gcm'],
  ['p-256', 'rsa-pkcs1', 'aes-256-gcm'],
];

describe('messages that we encrypt', () => {
  for (const [kind, transport, algorithm] of ENVELOPES) {
    for (const identifierType of ['issuer-and-serial', 'subject-key-id'] as const) {
      it(`are decrypted by openssl: ${kind} ${transport} ${algorithm} ${identifierType}`, async () => {
        const user = users.person(kind);
        const recipients = [{ certificate: user.certificate, transport, identifierType }];
        const content = createEnvelope(chunkedContent(MAIL, 13), { recipients, algorithm });
        const cms = toBuffer(content);
        assert.deepEqual(toBuffer(content), cms, 'a second iteration yields the same bytes');
        writeFileSync(users.path('p7m'), cms);
        users.openssl(`cms -decrypt -inform DER -in p7m -recip ${kind}.pem -inkey ${kind}.key -out out`);
        assert.deepEqual(readFileSync(users.path('out')), MAIL);
        const decrypted = await open(users, user, cms);
        assert.equal(decrypted.outcome, 'opened');
        assert.equal(decrypted.authenticated, algorithm.endsWith('gcm'));
        assert.deepEqual(decrypted.content, MAIL);
        assert.deepEqual(decrypted.weak, []);
      });
    }
  }

  it('are decrypted by each of several recipients', async () => {
    const kinds: CmsKeyKind[] = ['rsa-2048', 'p-256', 'rsa-3072'];
    const recipients = kinds.map((kind) => ({
      certificate: users.person(kind).certificate,
      transport: 'rsa-pkcs1' as const,
      identifierType: 'issuer-and-serial' as const,
    }));
    const cms = toBuffer(createEnvelope(chunkedContent(MAIL), { recipients, algorithm: 'aes-256-cbc' }));
    writeFileSync(users.path('p7m'), cms);
    for (const kind of kinds) {
      users.openssl(`cms -decrypt -inform DER -in p7m -recip ${kind}.pem -inkey ${kind}.key -out out`);
      assert.deepEqual(readFileSync(users.path('out')), MAIL);
      assert.deepEqual((await open(users, users.person(kind), cms)).content, MAIL);
    }
    assert.equal((await open(users, users.person('p-384'), cms)).outcome, 'no-key');
  });
});

const OPENSSL_ENCRYPT: [key: CmsKeyKind, options: string, algorithms: string[], weak: string[]][] = [
  ['rsa-2048', '-aes-256-cbc', ['AES-256-CBC', 'RSA'], []],
  ['rsa-2048', '-aes-192-cbc -keyid', ['AES-192-CBC', 'RSA'], []],
  ['rsa-3072', '-aes-128-cbc -stream', ['AES-128-CBC', 'RSA'], []],
  ['rsa-1024', '-aes-256-cbc', ['AES-256-CBC', 'RSA'], ['RSA-1024']],
  ['rsa-2048', '-aes-256-cbc -keyopt rsa_padding_mode:oaep', ['AES-256-CBC', 'RSA-OAEP with SHA-1'], []],
  [
    'rsa-2048',
    '-aes-256-cbc -keyopt rsa_padding_mode:oaep -keyopt rsa_oaep_md:sha256',
    ['AES-256-CBC', 'RSA-OAEP with SHA-256'],
    [],
  ],
  [
    'rsa-2048',
    '-aes-256-cbc -keyopt rsa_padding_mode:oaep -keyopt rsa_oaep_md:sha512 -keyopt rsa_mgf1_md:sha1',
    ['AES-256-CBC', 'RSA-OAEP with SHA-512'],
    [],
  ],
  ['p-256', '-aes-256-cbc', ['AES-256-CBC', 'ECDH, AES-256 key wrap'], []],
  ['p-384', '-aes-128-cbc -keyid', ['AES-128-CBC', 'ECDH, AES-128 key wrap'], []],
  ['p-521', '-aes-256-cbc -keyopt ecdh_kdf_md:sha512', ['AES-256-CBC', 'ECDH, AES-256 key wrap'], []],
  ['p-256', '-aes-256-cbc -keyopt ecdh_cofactor_mode:1', ['AES-256-CBC', 'ECDH, AES-256 key wrap'], []],
  ['brainpool-256', '-aes-256-cbc', ['AES-256-CBC', 'ECDH, AES-256 key wrap'], []],
  ['rsa-2048', '-aes-256-gcm', ['AES-256-GCM', 'RSA'], []],
  ['p-256', '-aes-128-gcm -stream', ['AES-128-GCM', 'ECDH, AES-128 key wrap'], []],
  ['rsa-2048', '-aes-192-gcm -indef', ['AES-192-GCM', 'RSA'], []],
];

describe('messages encrypted by openssl', () => {
  for (const [kind, options, algorithms, weak] of OPENSSL_ENCRYPT) {
    it(`are decrypted here: ${kind} ${options}`, async () => {
      const user = users.person(kind);
      const [cipher, ...others] = options.split(' ');
      // Options for a recipient must follow `-recip`.
      const hasRecipientOptions = options.includes('-keyopt') || options.includes('-keyid');
      const recipient = hasRecipientOptions
        ? ['-recip', `${kind}.pem`, ...others]
        : [...others, `${kind}.pem`];
      const args = ['cms', '-encrypt', '-binary', '-in', 'mail', '-outform', 'DER', cipher, ...recipient];
      const decrypted = await open(users, user, users.run(args));
      assert.equal(decrypted.outcome, 'opened');
      assert.deepEqual(decrypted.content, MAIL);
      assert.deepEqual(decrypted.algorithms, algorithms);
      assert.deepEqual(decrypted.weak, weak);
      assert.equal(decrypted.keyId, kind);
    });
  }

  for (const [cipher, name] of [
    ['-des3', '3DES'],
    ['-rc2-40', 'RC2-40'],
    ['-rc2-64', 'RC2-64'],
    ['-rc2-128', 'RC2-128'],
    ['-des', 'DES'],
    ['-rc4', 'RC4'],
  ] as const) {
    it(`are decrypted only if legacy ciphers are enabled: ${name}`, async () => {
      const user = users.person('rsa-2048');
      const legacy = ['-provider', 'legacy', '-provider', 'default'];
      const args = ['cms', '-encrypt', '-binary', '-in', 'mail', '-outform', 'DER', cipher, ...legacy];
      const cms = users.run([...args, user.certificatePem]);
      const refused = await open(users, user, cms);
      assert.equal(refused.outcome, 'failed');
      assert.equal(refused.reason, 'weak-cipher');
      assert.equal(refused.content.length, 0);
      const decrypted = await open(users, user, cms, { weakCiphers: WEAK_CIPHERS });
      assert.equal(decrypted.outcome, 'opened');
      assert.deepEqual(decrypted.content, MAIL);
      assert.deepEqual(decrypted.weak, [name]);
    });
  }
});
