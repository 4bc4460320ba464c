/** OpenPGP signature values: the algorithm-specific fields at the end of a signature packet (RFC 9580 §5.2.3). */
import { constants, createHash, type KeyObject, privateEncrypt } from 'node:crypto';
import { enums } from 'openpgp';
import type { HashName } from '#node/formats/crypto/key-operations/port.ts';
import { encodeMpi } from '#node/formats/crypto/openpgp/packets.ts';
import { DIGEST_INFO } from '#node/formats/crypto/rsa-padding.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { signAsync } from './sign-async.ts';

type SigningHash = Exclude<HashName, 'sha1'>; // RFC 9580 §9.5: signing with SHA-1 is not allowed.

export interface SigningInput {
  readonly hash: HashName;
  readonly input: Uint8Array;
  readonly prehashed: boolean;
}

export async function computeSignatureValue(
  algorithm: enums.publicKey,
  key: KeyObject,
  request: SigningInput,
): Promise<Buffer> {
  const hash = request.hash;
  if (hash === 'sha1') throw new KeysError('wrong-key-type', 'signing with SHA-1 is not allowed');
  switch (algorithm) {
    case enums.publicKey.rsaEncryptSign:
    case enums.publicKey.rsaSign:
      return encodeMpi(await rsaSignature(key, hash, request));
    case enums.publicKey.ecdsa: {
      if (request.prehashed) throw new KeysError('wrong-key-type', 'ECDSA signs the data, not its digest');
      const rs = await signAsync(hash, request.input, { key, dsaEncoding: 'ieee-p1363' });
      return encodeMpiPair(rs);
    }
    case enums.publicKey.eddsaLegacy:
      return encodeMpiPair(await signAsync(null, signingDigest(hash, request), key));
    case enums.publicKey.ed25519:
    case enums.publicKey.ed448:
      return signAsync(null, signingDigest(hash, request), key); // RFC 9580 §5.2.3.4, §5.2.3.5: native octets
    default:
      throw new KeysError('wrong-key-type', `OpenPGP algorithm ${algorithm} is not supported for signing`);
  }
}

function rsaSignature(key: KeyObject, hash: SigningHash, request: SigningInput): Promise<Buffer> | Buffer {
  if (!request.prehashed) return signAsync(hash, request.input, key);
  const info = Buffer.concat([DIGEST_INFO[hash], signingDigest(hash, request)]);
  return privateEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, info);
}

export function signingDigest(hash: SigningHash, request: SigningInput): Uint8Array {
  if (!request.prehashed) return createHash(hash).update(request.input).digest();
  const expectedBytes = Number(hash.slice(3)) / 8;
  if (request.input.length !== expectedBytes)
    throw new KeysError('malformed', `a ${hash} digest must be ${expectedBytes} bytes long`);
  return request.input;
}

export function encodeMpiPair(rs: Uint8Array): Buffer {
  return Buffer.concat([encodeMpi(rs.subarray(0, rs.length / 2)), encodeMpi(rs.subarray(rs.length / 2))]);
}
