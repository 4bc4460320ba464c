/** Derives keys from the password of a PKCS#12 file: PBKDF2 (RFC 8018 §5.2) and the older method of RFC 7292 appendix B. */
import { hash, pbkdf2Sync } from 'node:crypto';
import { type AlgorithmIdentifier, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { EncodedPassword } from './password-encodings.ts';
import { Pkcs12Error } from './pkcs12-error.ts';

/** Limits the CPU time that a malicious file can take to about half a second per derivation. */
export const LEGACY_ITERATIONS_MAX = 1_000_000;
const PBKDF2_ITERATIONS_MAX = 10_000_000;

const PRFS: Readonly<Record<string, string>> = {
  [OID.hmacWithSha1]: 'sha1',
  '1.2.840.113549.2.8': 'sha224',
  [OID.hmacWithSha256]: 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  [OID.hmacWithSha512]: 'sha512',
};

/** RFC 8018 §5.2, appendix A.2. */
export function derivePbkdf2(
  derivation: AlgorithmIdentifier,
  password: EncodedPassword,
  keyBytes: number,
): Buffer {
  if (derivation.oid !== OID.pbkdf2) throw new Pkcs12Error('unsupported', `derivation ${derivation.oid}`);
  const fields = readBer(derivation.parameters ?? new Uint8Array(), TAG.sequence).children();
  const salt = fields.octets();
  const iterations = checkIterations(fields.number(), PBKDF2_ITERATIONS_MAX);
  fields.optional(TAG.integer);
  const prf = fields.atEnd ? 'sha1' : PRFS[readAlgorithm(fields).oid];
  if (!prf) throw new Pkcs12Error('unsupported', 'pseudo-random function of PBKDF2');
  return pbkdf2Sync(password.octets, salt, iterations, keyBytes, prf);
}

export function checkIterations(iterations: number, max: number): number {
  if (iterations < 1 || iterations > max) throw new Pkcs12Error('malformed', `${iterations} iterations`);
  return iterations;
}

/** A hash for the PKCS#12 key derivation (RFC 7292 appendix B), which is used for the MAC and for pre-PBES2 ciphers. */
export type Pkcs12Hash = 'md5' | 'sha1' | 'sha224' | 'sha256' | 'sha384' | 'sha512';

/** What the derived octets are for (§B.3). */
export const KDF_PURPOSE = { key: 1, iv: 2, mac: 3 } as const;

export interface Pkcs12KdfRequest {
  readonly hash: Pkcs12Hash;
  readonly purpose: (typeof KDF_PURPOSE)[keyof typeof KDF_PURPOSE];
  /** As `bmpPassword` encodes it. */
  readonly password: Uint8Array;
  readonly salt: Uint8Array;
  readonly iterations: number;
  readonly length: number;
}

/** §B.1: UTF-16, big endian, with a terminating zero. */
export function bmpPassword(password: string): Buffer {
  return Buffer.from(`${password}\0`, 'utf16le').swap16();
}

/** §B.2 */
export function pkcs12Kdf(request: Pkcs12KdfRequest): Buffer {
  const { hash: name, purpose, password, salt, iterations, length } = request;
  const blockBytes = name === 'sha384' || name === 'sha512' ? 128 : 64;
  const diversifier = Buffer.alloc(blockBytes, purpose);
  const input = Buffer.concat([repeatToBlocks(salt, blockBytes), repeatToBlocks(password, blockBytes)]);
  const blocks: Buffer[] = [];
  for (let derivedBytes = 0; derivedBytes < length;) {
    let block = hash(name, Buffer.concat([diversifier, input]), 'buffer');
    for (let i = 1; i < iterations; i++) block = hash(name, block, 'buffer');
    blocks.push(block);
    derivedBytes += block.length;
    addToEachBlock(input, repeatToBlocks(block, blockBytes).subarray(0, blockBytes), blockBytes);
  }
  return Buffer.concat(blocks).subarray(0, length);
}

/** Repeats the octets to fill whole blocks. Empty input stays empty. */
function repeatToBlocks(octets: Uint8Array, blockBytes: number): Buffer {
  const length = Math.ceil(octets.length / blockBytes) * blockBytes;
  return octets.length === 0 ? Buffer.alloc(0) : Buffer.alloc(length, octets);
}

/** In place, each block of the input becomes (block + addend + 1) modulo its size. */
function addToEachBlock(input: Buffer, addend: Uint8Array, blockBytes: number): void {
  for (let start = 0; start < input.length; start += blockBytes) {
    let carry = 1;
    for (let i = blockBytes - 1; i >= 0; i--) {
      const sum = input[start + i]! + addend[i]! + carry;
      input[start + i] = sum & 0xff;
      carry = sum >> 8;
    }
  }
}
