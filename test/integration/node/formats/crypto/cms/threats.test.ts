/**
 * Hostile CMS: altered ciphertext, signer tricks, decompression bombs, failures that must be indistinguishable, and
 * weak algorithms.
 */
import assert from 'node:assert/strict';
import { type CipherGCM, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { deflateSync } from 'node:zlib';
import { algorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import {
  type Der,
  encodeDer,
  explicit,
  integer,
  octetString,
  oid,
  sequence,
  set,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { constructedTag, primitiveTag } from '#node/formats/crypto/asn1/tags.ts';
import { detectCmsType } from '#node/formats/crypto/cms/cms-type.ts';
import { readCompressed } from '#node/formats/crypto/cms/compressed.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { type ContentAlgorithm, newSendCipher } from '#node/formats/crypto/cms/content-cipher.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { decryptEnvelopedData } from '#node/formats/crypto/cms/open-envelope.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import { encodeRecipientInfo, RecipientKeyError } from '#node/formats/crypto/cms/recipient-info.ts';
import { signDetached, signOpaque } from '#node/formats/crypto/cms/sign.ts';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { createSealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { chunkedContent, MAIL, open, read, request } from '#test/support/node/formats/crypto/cms/messages.ts';
import { type CmsUser, CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';

const users = new CmsUsers();
writeFileSync(users.path('mail'), MAIL);
const alice = users.person('rsa-2048');
const bob = users.person('p-256');
const RSA: SignatureScheme = { scheme: 'rsa-pkcs1', hash: 'sha256' };
const LARGE_MESSAGE = Buffer.concat([MAIL, randomBytes(3 * 1024 * 1024)]);

function buildEnveloped(cipher: ContentAlgorithm, content: Uint8Array = MAIL, user: CmsUser = alice): Buffer {
  const recipients = [
    { certificate: user.certificate, transport: 'rsa-pkcs1', identifierType: 'issuer-and-serial' },
  ] as const;
  return toBuffer(createEnvelope(chunkedContent(content, 60_000), { recipients, algorithm: cipher }));
}

function flipBit(bytes: Uint8Array, offset: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[offset] = (copy[offset] as number) ^ 1;
  return copy;
}

describe('altered ciphertext', () => {
  it('may decrypt in CBC mode, but never counts as authenticated', async () => {
    const cms = buildEnveloped('aes-256-cbc');
    const decrypted = await open(users, alice, flipBit(cms, cms.length - 60));
    assert.equal(decrypted.outcome, 'opened');
    assert.equal(decrypted.authenticated, false);
    assert.notDeepEqual(decrypted.content, MAIL);
  });

  it('in GCM mode is detected if only the authenticated attributes changed, and its scratch store is closed', async () => {
    const cipher = newSendCipher('aes-256-gcm');
    const attribute = (type: string) => sequence(oid(OID.contentType), set(oid(type)));
    const encrypting = (cipher.createCipher() as CipherGCM).setAAD(encodeDer(set(attribute(OID.data))));
    const encrypted = Buffer.concat([encrypting.update(MAIL), encrypting.final()]);
    const recipient = {
      certificate: alice.certificate,
      transport: 'rsa-pkcs1',
      identifierType: 'issuer-and-serial',
    } as const;
    const decryptWithAttributes = async (...attributes: Der[]) => {
      const body = sequence(
        integer(0),
        set(encodeRecipientInfo(recipient, cipher.key)),
        sequence(oid(OID.data), cipher.identifier, tlv(primitiveTag(0), encrypted)),
        ...attributes.map((attribute) => tlv(constructedTag(1), attribute)),
        octetString(encrypting.getAuthTag()),
      );
      let openStores = 0;
      const { content } = await decryptEnvelopedData({
        cms: () => [encodeDer(sequence(oid(OID.authEnvelopedData), explicit(0, body)))],
        keys: [alice.decryption],
        port: users.port,
        newStore() {
          openStores += 1;
          return { ...createSealedScratch(users.path('scratch')), close: () => void openStores-- };
        },
        weakCiphers: [],
      });
      return { content: content && toBuffer(content), openStores };
    };
    assert.deepEqual(await decryptWithAttributes(attribute(OID.data)), { content: MAIL, openStores: 1 });
    assert.deepEqual(await decryptWithAttributes(attribute(OID.signedData)), {
      content: null,
      openStores: 0,
    });
    assert.deepEqual(await decryptWithAttributes(), { content: null, openStores: 0 });
  });

  for (const [name, content] of [
    ['small', MAIL],
    ['large', LARGE_MESSAGE],
  ] as const) {
    it(`in GCM mode releases nothing at all: ${name}`, async () => {
      const cms = buildEnveloped('aes-256-gcm', content);
      const intact = await open(users, alice, cms, { pieceBytes: 50_000 });
      assert.equal(intact.outcome, 'opened');
      assert.equal(Buffer.compare(intact.content, content), 0);
      for (const offset of [cms.length - 1, cms.length - 20, cms.length - MAIL.length]) {
        const decrypted = await open(users, alice, flipBit(cms, offset), { pieceBytes: 50_000 });
        assert.equal(decrypted.outcome, 'failed');
        assert.equal(decrypted.content.length, 0);
      }
    });
  }
});

describe('a signature is not valid', () => {
  const sign = 'cms -sign -binary -in mail -outform DER -signer rsa-2048.pem -inkey rsa-2048.key';

  it('with several signers, who are all listed', () => {
    const cms = users.openssl(`${sign} -signer p-256.pem -inkey p-256.key -nodetach`);
    const report = read(cms);
    assert.equal(report.problem, 'several-signers');
    assert.deepEqual(
      report.signers.map(({ problem }) => problem),
      ['several-signers', 'several-signers'],
    );
    const signerFingerprints = report.signers.map(({ certificate }) => certificate?.sha256);
    assert.deepEqual(
      new Set(signerFingerprints),
      new Set([alice.certificate.sha256, bob.certificate.sha256]),
    );
    assert.deepEqual(report.content, MAIL);
  });

  it('without a signer', () => {
    const cms = users.openssl('crl2pkcs7 -nocrl -certfile rsa-2048.pem -certfile ca.pem -outform DER');
    const report = read(cms);
    assert.equal(report.problem, 'no-signer');
    assert.equal(report.signers.length, 0);
    assert.equal(report.certificates.length, 2);
    assert.equal(read(cms, MAIL).problem, 'no-signer');
  });

  it('with both embedded and detached content, even if both are correct', async () => {
    const cms = toBuffer(await signOpaque(chunkedContent(MAIL), request(alice, RSA)));
    assert.equal(read(cms).problem, null);
    assert.equal(read(cms, MAIL).problem, 'embedded-and-detached');
  });

  it('if it is detached where embedded content is expected', async () => {
    assert.equal(read(await signDetached([MAIL], request(alice, RSA))).problem, 'malformed');
  });

  it("without the signer's certificate, unless that is known here", () => {
    const cms = users.openssl(`${sign} -nocerts`);
    assert.equal(read(cms, MAIL).problem, 'signer-certificate-missing');
    const known = readSigned({ cms: [cms], detached: [MAIL], findCertificate: () => alice.certificate.der });
    assert.equal(known.problem, null);
    const other = readSigned({ cms: [cms], detached: [MAIL], findCertificate: () => bob.certificate.der });
    assert.notEqual(other.problem, null);
  });

  it('with a certificate other than the one that the signature names (RFC 5035)', async () => {
    const signRequest = request(alice, RSA);
    const certificate = Object.create(alice.certificate, { sha256: { value: bob.certificate.sha256 } });
    const cms = await signDetached([MAIL], { ...signRequest, certificate });
    assert.equal(read(cms, MAIL).problem, 'signer-certificate-missing');
  });

  it('with altered bytes in the content, attributes or signature value', async () => {
    const cms = await signDetached([MAIL], request(alice, RSA));
    assert.equal(read(cms, MAIL).problem, null);
    assert.equal(read(cms, flipBit(MAIL, 5)).problem, 'bytes-altered');
    assert.equal(read(cms, MAIL.subarray(1)).problem, 'bytes-altered');
    assert.equal(read(flipBit(cms, cms.length - 1), MAIL).problem, 'bytes-altered');
    const digestOffset = cms.lastIndexOf(encodeDer(oid(OID.messageDigest)));
    assert.equal(read(flipBit(cms, digestOffset + 20), MAIL).problem, 'bytes-altered');
    // The last digit of the seconds, so that it stays a valid time on any date.
    const secondsOffset = cms.indexOf(encodeDer(oid(OID.signingTime))) + 26;
    assert.match(cms.toString('latin1', secondsOffset - 11, secondsOffset + 2), /^\d{12}Z$/);
    assert.equal(read(flipBit(cms, secondsOffset), MAIL).problem, 'bytes-altered');
  });

  it('without signed attributes', () => {
    assert.equal(read(users.openssl(`${sign} -noattr`), MAIL).problem, 'unsupported');
  });

  it('with a content type other than the signed one', async () => {
    const cms = toBuffer(await signOpaque(chunkedContent(MAIL), request(alice, RSA)));
    const typeOffset = cms.indexOf(encodeDer(oid(OID.data)));
    assert.equal(read(flipBit(cms, typeOffset + 10)).problem, 'bytes-altered');
  });
});

describe('legacy algorithms', () => {
  const sign = (kind: 'rsa-2048' | 'rsa-1024' | 'dsa', options: string) => {
    users.person(kind);
    const command = `cms -sign -binary -in mail -outform DER -signer ${kind}.pem -inkey ${kind}.key`;
    return read(users.openssl(`${command} ${options}`), MAIL);
  };

  it('SHA-1 verifies but is never valid', () => {
    const report = sign('rsa-2048', '-md sha1');
    assert.equal(report.problem, 'weak-algorithm');
    assert.deepEqual(report.signers[0]?.weak, ['SHA-1', 'RSA with SHA-1']);
  });

  it('MD5 is rejected', () => {
    const report = sign('rsa-2048', '-md md5');
    assert.equal(report.problem, 'forbidden-algorithm');
    assert.ok(report.signers[0]?.weak.includes('MD5'));
  });

  it('1,024-bit RSA and DSA are reported', () => {
    assert.deepEqual(sign('rsa-1024', '-md sha256').signers[0]?.weak, ['RSA-1024']);
    assert.deepEqual(sign('dsa', '-md sha256').signers[0]?.weak, ['DSA-1024']);
    assert.equal(sign('dsa', '-md sha1').problem, 'weak-algorithm');
  });

  it('RSA below 1,024 bits is rejected, and above 4,096 bits is not attempted', () => {
    const signWithKeySize = (bits: number) => {
      users.openssl(
        `req -x509 -newkey rsa:${bits} -nodes -keyout odd.key -out odd.pem -subj /CN=odd -days 3`,
      );
      const command = 'cms -sign -binary -in mail -outform DER -signer odd.pem -inkey odd.key -md sha256';
      return read(users.openssl(command), MAIL);
    };
    assert.equal(signWithKeySize(4104).problem, 'unsupported');
    assert.equal(signWithKeySize(768).problem, 'forbidden-algorithm');
    const certificate = readCertificate(users.openssl('x509 -in odd.pem -outform DER'));
    assert.throws(() => buildEnveloped('aes-256-cbc', MAIL, { ...alice, certificate }), RecipientKeyError);
  });
});

describe('CompressedData', () => {
  const buildCompressed = (
    content: Uint8Array,
    scheme: string = OID.zlibCompress,
    wrap: (content: Uint8Array) => Der = octetString,
  ) =>
    encodeDer(
      sequence(
        oid(OID.compressedData),
        explicit(
          0,
          sequence(
            integer(0),
            algorithm(scheme, 'absent'),
            sequence(oid(OID.data), explicit(0, wrap(content))),
          ),
        ),
      ),
    );
  const unpack = async (cms: Uint8Array, bytesMax: number) => {
    const pieces: Buffer[] = [];
    const onContent = (piece: Uint8Array) => pieces.push(Buffer.from(piece));
    const report = await readCompressed({ cms: chunkedContent(cms).chunks(), bytesMax, onContent });
    return { ...report, content: Buffer.concat(pieces) };
  };

  it('is detected and decompressed', async () => {
    const cms = buildCompressed(deflateSync(MAIL));
    assert.equal(detectCmsType([cms]), 'compressed');
    const report = await unpack(cms, MAIL.length);
    assert.equal(report.outcome, 'decompressed');
    assert.equal(report.contentBytes, MAIL.length);
    assert.equal(report.contentType, OID.data);
    assert.deepEqual(report.content, MAIL);
  });

  it('is read in segments of indefinite length', async () => {
    const packed = deflateSync(MAIL);
    const parts = [packed.subarray(0, 30), packed.subarray(30), new Uint8Array(0)];
    const segments = parts.map((part) => encodeDer(octetString(part)));
    const report = await unpack(
      buildCompressed(
        Buffer.concat([Buffer.from('2480', 'hex'), ...segments, Buffer.alloc(2)]),
        OID.zlibCompress,
        (raw) => raw,
      ),
      MAIL.length,
    );
    assert.equal(report.outcome, 'decompressed');
    assert.deepEqual(report.content, MAIL);
  });

  it('stops at the budget, whatever size a bomb declares', async () => {
    const bomb = buildCompressed(deflateSync(Buffer.alloc(200 * 1024 * 1024)));
    const report = await unpack(bomb, 1_000_000);
    assert.equal(report.outcome, 'failed');
    assert.equal(report.reason, 'too-large');
    assert.ok(report.content.length <= 1_000_000);
    assert.ok(report.contentBytes < 1_100_000);
  });

  it('is rejected if it is corrupt, truncated, or uses another algorithm', async () => {
    const packed = deflateSync(MAIL);
    for (const [cms, reason] of [
      [buildCompressed(flipBit(packed, 20)), 'malformed'],
      [buildCompressed(packed.subarray(0, -3)), 'malformed'],
      [buildCompressed(packed).subarray(0, -3), 'malformed'],
      [buildCompressed(packed, OID.sha256), 'unsupported-algorithm'],
      [MAIL, 'malformed'],
    ] as const) {
      const report = await unpack(cms, 1_000_000);
      assert.equal(report.outcome, 'failed');
      assert.equal(report.reason, reason);
    }
  });
});

describe('failures after a key is used are indistinguishable', () => {
  const buildDamagedVariants = (cms: Buffer): [string, Buffer][] => {
    const keyOffset = cms.indexOf(encodeDer(oid(OID.rsaEncryption))) + 30;
    return [
      ['key bytes altered', flipBit(cms, keyOffset)],
      ['last byte altered', flipBit(cms, cms.length - 1)],
      ['content altered', flipBit(cms, cms.length - 40)],
      ['cut off', cms.subarray(0, cms.length - 20)],
    ];
  };

  it('AuthEnvelopedData: every kind of damage yields the same failure, without a reason', async () => {
    const reports = [];
    for (const [, cms] of buildDamagedVariants(buildEnveloped('aes-256-gcm')))
      reports.push(await open(users, alice, cms));
    for (const report of reports) assert.deepEqual(report, reports[0]);
    assert.equal(reports[0]?.outcome, 'failed');
    assert.equal(reports[0]?.reason, null);
  });

  it('EnvelopedData: no kind of damage yields a reason or the original content', async () => {
    for (const [name, cms] of buildDamagedVariants(buildEnveloped('aes-128-cbc'))) {
      const report = await open(users, alice, cms);
      assert.equal(report.reason, null, name);
      assert.equal(report.keyId, 'rsa-2048', name);
      assert.notDeepEqual(report.content, MAIL, name);
    }
  });

  it('key agreement: a wrong wrapped key and a point off the curve look like wrong content', async () => {
    const cms = buildEnveloped('aes-256-gcm', MAIL, bob);
    const pointOffset = cms.indexOf(Buffer.from('034200', 'hex')) + 3;
    const wrappedKeyOffset = cms.indexOf(Buffer.from('0428', 'hex'), pointOffset + 65) + 10;
    const reports = [];
    for (const offset of [pointOffset + 5, wrappedKeyOffset, cms.length - 1]) {
      reports.push(await open(users, bob, flipBit(cms, offset)));
    }
    for (const report of reports) assert.deepEqual(report, reports[0]);
    assert.equal(reports[0]?.outcome, 'failed');
    assert.equal(reports[0]?.reason, null);
  });

  it('an unavailable keys process does not count as a failed decryption', async () => {
    const unavailable = Object.assign(new Error('away'), { code: 'unavailable' });
    const cms = buildEnveloped('aes-256-cbc');
    const port = { ...users.port, unwrapRsa: () => Promise.reject(unavailable) };
    await assert.rejects(open(Object.create(users, { port: { value: port } }), alice, cms), unavailable);
  });
});

describe('messages that we cannot decrypt', () => {
  it('are reported as "no-key" if they are addressed to someone else', async () => {
    const report = await open(users, bob, buildEnveloped('aes-256-cbc'));
    assert.equal(report.outcome, 'no-key');
    assert.equal(report.keyId, null);
    assert.deepEqual(report.algorithms, ['AES-256-CBC']);
  });

  it('are rejected if they are not CMS, or are truncated before the content', async () => {
    const cms = buildEnveloped('aes-256-cbc');
    for (const broken of [MAIL, Buffer.alloc(0), cms.subarray(0, 100), Buffer.alloc(1000, 0x30)]) {
      const report = await open(users, alice, broken);
      assert.equal(report.outcome, 'failed');
      assert.equal(report.reason, 'malformed');
      assert.equal(read(broken).complete, false);
      assert.equal(read(broken).problem, 'malformed');
    }
    assert.equal(detectCmsType([Buffer.alloc(1000, 0x30)]), 'other');
  });
});

describe('encryption', () => {
  it('rejects a recipient certificate that cannot encrypt', () => {
    assert.throws(() => buildEnveloped('aes-256-cbc', MAIL, users.person('ed25519')), RecipientKeyError);
  });
});
