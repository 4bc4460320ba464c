/** Signs with keys in the token. The digest is computed here, so that large messages do not pass through the module. */
import { createHash } from 'node:crypto';
import pkcs11, { type Handle, type Mechanism } from 'pkcs11js';
import { encodeDer, integer, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import type { HashName } from '#node/formats/crypto/key-operations/port.ts';
import { DIGEST_INFO } from '#node/formats/crypto/rsa-padding.ts';
import { HsmError, type SignRequest } from '#node/pki/hsm/port.ts';
import { CKM_EDDSA, HASH_PARAMETERS } from './constants.ts';
import { getPrivateKey } from './key-pairs.ts';
import { CURVES } from './public-key.ts';
import type { PrivateKey, TokenSession } from './token-session.ts';

const SIGNATURE_BYTES_MAX = 1024;

export function sign(session: TokenSession, { uri, scheme, tbs, prehashed }: SignRequest): Buffer {
  const key = getPrivateKey(session, uri, scheme.scheme.startsWith('rsa') ? 'rsa' : 'curve');
  const digest = (hash: HashName): Buffer =>
    prehashed ? Buffer.from(tbs) : createHash(hash).update(tbs).digest();
  const signWith = (mechanism: Mechanism, data: Buffer): Buffer =>
    signInToken(session, key.handle, mechanism, data);
  switch (scheme.scheme) {
    case 'rsa-pkcs1':
      return signWith(
        { mechanism: pkcs11.CKM_RSA_PKCS },
        Buffer.concat([DIGEST_INFO[scheme.hash], digest(scheme.hash)]),
      );
    case 'rsa-pss': {
      const parameter = {
        type: pkcs11.CK_PARAMS_RSA_PSS,
        ...HASH_PARAMETERS[scheme.hash],
        saltLen: scheme.saltBytes,
      };
      return signWith({ mechanism: pkcs11.CKM_RSA_PKCS_PSS, parameter }, digest(scheme.hash));
    }
    case 'ecdsa':
      return toDerSignature(
        signWith({ mechanism: pkcs11.CKM_ECDSA }, truncateDigest(digest(scheme.hash), key)),
      );
    case 'ed25519':
      return signWith({ mechanism: CKM_EDDSA }, Buffer.from(tbs));
    case 'ml-dsa':
      throw new HsmError('not-supported', 'ML-DSA is not supported in tokens');
  }
}

function signInToken({ p11, handle }: TokenSession, key: Handle, mechanism: Mechanism, data: Buffer): Buffer {
  p11.C_SignInit(handle, mechanism, key);
  return Buffer.from(p11.C_Sign(handle, data, Buffer.alloc(SIGNATURE_BYTES_MAX)));
}

/** Some modules reject a digest longer than the key instead of truncating it (FIPS 186-5 §6.4.1). */
function truncateDigest(digest: Buffer, key: PrivateKey): Buffer {
  const curve = Object.values(CURVES).find(({ parameters }) => parameters.equals(key.publicParameters));
  return digest.subarray(0, curve?.bytes);
}

/** Converts PKCS#11's concatenated r and s to the Ecdsa-Sig-Value of CMS and X.509 (RFC 3279 §2.2.3). */
function toDerSignature(rs: Buffer): Buffer {
  const unsigned = (half: Buffer): bigint => BigInt(`0x${half.toString('hex')}`);
  const bytes = rs.length / 2;
  return encodeDer(sequence(integer(unsigned(rs.subarray(0, bytes))), integer(unsigned(rs.subarray(bytes)))));
}
