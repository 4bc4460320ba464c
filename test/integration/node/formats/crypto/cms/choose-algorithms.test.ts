/** Choosing CMS algorithms from the recipients' capabilities (RFC 8551 §2.7). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { algorithm, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { type DerNode, encodeDer, explicit, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { encodeAnnouncedCapabilities, readCapabilities } from '#node/formats/crypto/cms/capabilities.ts';
import {
  allSupportPostQuantum,
  chooseEncryptionAlgorithms,
  chooseScheme,
} from '#node/formats/crypto/cms/choose-algorithms.ts';
import { PROFILE_CAPABILITIES } from '#node/formats/crypto/cms/sending-profiles.ts';
import { CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';

const users = new CmsUsers();
const rsa = users.person('rsa-2048').certificate;
const toCapabilities = (...capabilities: DerNode[]) =>
  capabilities.map((capability) => readAlgorithm(new BerCursor(encodeDer(capability))));
const announce = (...oids: string[]) => toCapabilities(...oids.map((dotted) => algorithm(dotted, 'absent')));
const chooseFor = (capabilities: ReturnType<typeof announce> | null) => {
  const { algorithm: content, recipients } = chooseEncryptionAlgorithms([{ certificate: rsa, capabilities }]);
  return { content, transport: recipients[0]?.transport };
};

describe('the choice of algorithms (RFC 8551 §2.7)', () => {
  it('uses the most compatible algorithms for unknown recipients', () => {
    assert.deepEqual(chooseFor(null), { content: 'aes-256-cbc', transport: 'rsa-pkcs1' });
    assert.deepEqual(chooseFor([]), { content: 'aes-256-cbc', transport: 'rsa-pkcs1' });
  });

  it('is never weakened by a list with no strong algorithm', () => {
    assert.deepEqual(chooseFor(announce(OID.rc2Cbc, OID.tripleDesCbc)), {
      content: 'aes-256-cbc',
      transport: 'rsa-pkcs1',
    });
  });

  it('uses stronger algorithms if they were announced', () => {
    assert.deepEqual(chooseFor(announce(OID.aes256Gcm, OID.aes256Cbc)), {
      content: 'aes-256-gcm',
      transport: 'rsa-pkcs1',
    });
    assert.deepEqual(chooseFor(announce(OID.aes128Gcm)), { content: 'aes-128-gcm', transport: 'rsa-pkcs1' });
    assert.deepEqual(chooseFor(announce(OID.aes128Cbc, OID.rsaOaep)), {
      content: 'aes-128-cbc',
      transport: 'rsa-oaep-sha1',
    });
    const sha256 = algorithm(OID.sha256, 'null');
    const oaep = sequence(explicit(0, sha256), explicit(1, algorithm(OID.mgf1, sha256)));
    assert.deepEqual(chooseFor(toCapabilities(algorithm(OID.rsaOaep, oaep))), {
      content: 'aes-256-cbc',
      transport: 'rsa-oaep-sha256',
    });
  });

  it('is GCM only if all recipients of the message announced it', () => {
    const choice = chooseEncryptionAlgorithms([
      { certificate: rsa, capabilities: announce(OID.aes256Gcm) },
      { certificate: rsa, capabilities: null },
    ]);
    assert.equal(choice.algorithm, 'aes-256-cbc');
  });

  it('is AES-256-GCM with RSA-OAEP for the capabilities that Sealgate itself announces', () => {
    assert.deepEqual(chooseFor(readCapabilities(readBer(encodeAnnouncedCapabilities()))), {
      content: 'aes-256-gcm',
      transport: 'rsa-oaep-sha1',
    });
  });

  it('is post-quantum if all announced both ML-KEM and ML-DSA, as we do', () => {
    const announced = readCapabilities(readBer(encodeAnnouncedCapabilities()));
    assert.equal(allSupportPostQuantum([announced]), true);
    assert.equal(allSupportPostQuantum([announced, null]), false);
    assert.equal(allSupportPostQuantum([announce(OID.mlDsa65, OID.mlDsa87)]), false);
    assert.equal(allSupportPostQuantum([]), false);
    assert.equal(allSupportPostQuantum([PROFILE_CAPABILITIES['post-quantum']]), true);
  });

  it('signs according to the key, with PSS if all announced it', () => {
    assert.deepEqual(chooseScheme(rsa, [null]), { scheme: 'rsa-pkcs1', hash: 'sha256' });
    assert.deepEqual(chooseScheme(rsa, [announce(OID.rsaPss)]), {
      scheme: 'rsa-pss',
      hash: 'sha256',
      saltBytes: 32,
    });
    const scheme = (kind: Parameters<CmsUsers['person']>[0]) =>
      chooseScheme(users.person(kind).certificate, []);
    assert.deepEqual(scheme('p-384'), { scheme: 'ecdsa', hash: 'sha384' });
    assert.deepEqual(scheme('ed25519'), { scheme: 'ed25519' });
    assert.equal(scheme('x25519'), null);
  });
});
