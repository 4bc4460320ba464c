/**
 * Signature values for OpenPGP: what stands at the end of a signature packet (RFC 9580 §5.2.3), made with one private key.
 */
import { constants, createHash, type KeyObject, privateEncrypt } from 'node:crypto';
import { enums } from 'openpgp';
import { DIGEST_INFO } from '#node/formats/crypto/digest-info.ts';
import type { HashName } from '#node/formats/crypto/key-operations/port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { signAsync } from './sign-async.ts';

type SigningHash = Exclude<HashName, 'sha1'>; // RFC 9580 §9.5: no signature is made with SHA-1.

interface SigningInput {
  readonly hash: HashName;
  readonly input: Uint8Array;
  readonly prehashed: boolean;
}

export async function signatureValue(
  algorithm: enums.publicKey,
  key: KeyObject,
  request: SigningInput,
): Promise<Buffer> {
  const hash = request.hash;
  if (hash === 'sha1') throw new KeysError('wrong-key-type', 'no signature is made with SHA-1');
  switch (algorithm) {
    case enums.publicKey.rsaEncryptSign:
    case enums.publicKey.rsaSign:
      return mpi(await rsaSignature(key, hash, request));
    case enums.publicKey.ecdsa: {
      if (request.prehashed) throw new KeysError('wrong-key-type', 'ECDSA signs the data, not its digest');
      const rs = await signAsync(hash, request.input, { key, dsaEncoding: 'ieee-p1363' });
      return mpiPair(rs);
    }
    case enums.publicKey.eddsaLegacy:
      return mpiPair(await signAsync(null, digestOf(hash, request), key));
    case enums.publicKey.ed25519:
    case enums.publicKey.ed448:
      return signAsync(null, digestOf(hash, request), key); // RFC 9580 §5.2.3.4, §5.2.3.5: native octets
    default:
      throw new KeysError('wrong-key-type', `OpenPGP algorithm ${algorithm} does not sign here`);
  }
}

function rsaSignature(key: KeyObject, hash: SigningHash, request: SigningInput): Promise<Buffer> | Buffer {
  if (!request.prehashed) return signAsync(hash, request.input, key);
  const info = Buffer.concat([DIGEST_INFO[hash], digestOf(hash, request)]);
  return privateEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, info);
}

function digestOf(hash: SigningHash, request: SigningInput): Uint8Array {
  if (!request.prehashed) return createHash(hash).update(request.input).digest();
  const wanted = Number(hash.slice(3)) / 8;
  if (request.input.length !== wanted)
    throw new KeysError('malformed', `a ${hash} digest has ${wanted} octets`);
  return request.input;
}

/** RFC 9580 §3.2: bit count, then the octets without leading zeros. */
function mpi(octets: Uint8Array): Buffer {
  const first = octets.findIndex((octet) => octet !== 0);
  const value = first < 0 ? octets.subarray(octets.length) : octets.subarray(first);
  const bits = value.length === 0 ? 0 : value.length * 8 - Math.clz32(value[0] as number) + 24;
  return Buffer.concat([Buffer.from([bits >> 8, bits & 0xff]), value]);
}

function mpiPair(rs: Uint8Array): Buffer {
  return Buffer.concat([mpi(rs.subarray(0, rs.length / 2)), mpi(rs.subarray(rs.length / 2))]);
}
