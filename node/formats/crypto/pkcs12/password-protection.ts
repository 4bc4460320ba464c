/**
 * Password-based encryption as PKCS#12 files use it: PBES2 (RFC 8018 §6.2) and the old ciphers of RFC 7292 appendix C.
 */
import { createDecipheriv, createHmac, hash, pbkdf2Sync, timingSafeEqual } from 'node:crypto';
import { type AlgorithmIdentifier, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { type BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { rc4 } from '#node/formats/crypto/cms/legacy-cipher.ts';
import { loadRc2Library } from '#node/formats/crypto/rc2-library.ts';
import type { EncodedPassword } from './password-encodings.ts';
import { Pkcs12Error } from './pkcs12-error.ts';

/** Limits the CPU time that a malicious file can take to about half a second per derivation. */
const LEGACY_ITERATIONS_MAX = 1_000_000;
const PBKDF2_ITERATIONS_MAX = 10_000_000;

interface LegacyCipher {
  readonly cipher: 'rc4' | 'rc2' | 'triple-des';
  readonly keyBytes: number;
}

/** RFC 7292 appendix C: pbeWithSHAAnd… */
const LEGACY_CIPHERS: Readonly<Record<string, LegacyCipher>> = {
  '1.2.840.113549.1.12.1.1': { cipher: 'rc4', keyBytes: 16 },
  '1.2.840.113549.1.12.1.2': { cipher: 'rc4', keyBytes: 5 },
  '1.2.840.113549.1.12.1.3': { cipher: 'triple-des', keyBytes: 24 },
  '1.2.840.113549.1.12.1.4': { cipher: 'triple-des', keyBytes: 16 },
  '1.2.840.113549.1.12.1.5': { cipher: 'rc2', keyBytes: 16 },
  '1.2.840.113549.1.12.1.6': { cipher: 'rc2', keyBytes: 5 },
};

const BLOCK_CIPHERS: Readonly<Record<string, { readonly name: string; readonly keyBytes: number }>> = {
  [OID.aes128Cbc]: { name: 'aes-128-cbc', keyBytes: 16 },
  [OID.aes192Cbc]: { name: 'aes-192-cbc', keyBytes: 24 },
  [OID.aes256Cbc]: { name: 'aes-256-cbc', keyBytes: 32 },
  [OID.tripleDesCbc]: { name: 'des-ede3-cbc', keyBytes: 24 },
};

const PRFS: Readonly<Record<string, string>> = {
  [OID.hmacWithSha1]: 'sha1',
  '1.2.840.113549.2.8': 'sha224',
  [OID.hmacWithSha256]: 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  [OID.hmacWithSha512]: 'sha512',
};

/** Throws Pkcs12Error: `wrong-password` for invalid padding, `unsupported` for other schemes. */
export function decryptWithPassword(
  { oid, parameters }: AlgorithmIdentifier,
  password: EncodedPassword,
  ciphertext: Uint8Array,
): Buffer {
  const fields = readBer(parameters ?? new Uint8Array(), TAG.sequence).children();
  if (oid === OID.pbes2) return decryptPbes2(fields, password, ciphertext);
  const legacy = LEGACY_CIPHERS[oid];
  if (!legacy) throw new Pkcs12Error('unsupported', `encryption ${oid}`);
  const salt = fields.octets();
  const iterations = checkIterations(fields.number(), LEGACY_ITERATIONS_MAX);
  const derive = (purpose: 1 | 2, length: number): Buffer =>
    pkcs12Kdf({ hash: 'sha1', purpose, password: bmpPassword(password.text), salt, iterations, length });
  const key = derive(KDF_PURPOSE.key, legacy.keyBytes);
  if (legacy.cipher === 'rc4') return Buffer.from(rc4(key).update(ciphertext));
  const iv = derive(KDF_PURPOSE.iv, 8);
  if (legacy.cipher === 'rc2') return decryptOrWrongPassword(() => decryptRc2(key, iv, ciphertext));
  const tripleDesKey = key.length === 24 ? key : Buffer.concat([key, key.subarray(0, 8)]);
  return decryptOrWrongPassword(() => decryptBlocks('des-ede3-cbc', tripleDesKey, iv, ciphertext));
}

/** RFC 2268 in CBC; the effective key size is that of the key. Throws when the padding is wrong. */
function decryptRc2(key: Buffer, iv: Buffer, ciphertext: Uint8Array): Buffer {
  const toBinaryString = (octets: Uint8Array): string => Buffer.from(octets).toString('latin1');
  const forge = loadRc2Library();
  const cipher = forge.rc2.createDecryptionCipher(toBinaryString(key), key.length * 8);
  cipher.start(toBinaryString(iv), undefined as never);
  cipher.update(forge.util.createBuffer(toBinaryString(ciphertext)));
  if (ciphertext.length % 8 !== 0 || !cipher.finish()) throw new Error('RC2 padding');
  return Buffer.from(cipher.output.getBytes(), 'latin1');
}

function decryptPbes2(fields: BerCursor, password: EncodedPassword, ciphertext: Uint8Array): Buffer {
  const derivation = readAlgorithm(fields);
  const scheme = readAlgorithm(fields);
  const cipher = BLOCK_CIPHERS[scheme.oid];
  if (!cipher) throw new Pkcs12Error('unsupported', `encryption ${scheme.oid}`);
  const key = derivePbkdf2(derivation, password, cipher.keyBytes);
  const iv = readBer(scheme.parameters ?? new Uint8Array(), TAG.octetString).octets();
  return decryptOrWrongPassword(() => decryptBlocks(cipher.name, key, iv, ciphertext));
}

/** RFC 8018 §5.2, appendix A.2. */
function derivePbkdf2(derivation: AlgorithmIdentifier, password: EncodedPassword, keyBytes: number): Buffer {
  if (derivation.oid !== OID.pbkdf2) throw new Pkcs12Error('unsupported', `derivation ${derivation.oid}`);
  const fields = readBer(derivation.parameters ?? new Uint8Array(), TAG.sequence).children();
  const salt = fields.octets();
  const iterations = checkIterations(fields.number(), PBKDF2_ITERATIONS_MAX);
  fields.optional(TAG.integer);
  const prf = fields.atEnd ? 'sha1' : PRFS[readAlgorithm(fields).oid];
  if (!prf) throw new Pkcs12Error('unsupported', 'pseudo-random function of PBKDF2');
  return pbkdf2Sync(password.octets, salt, iterations, keyBytes, prf);
}

function checkIterations(iterations: number, max: number): number {
  if (iterations < 1 || iterations > max) throw new Pkcs12Error('malformed', `${iterations} iterations`);
  return iterations;
}

function decryptBlocks(name: string, key: Uint8Array, iv: Uint8Array, ciphertext: Uint8Array): Buffer {
  const decipher = createDecipheriv(name, key, iv);
  return Buffer.concat([decipher.update(ciphertext), decipher.final()]);
}

function decryptOrWrongPassword(decrypt: () => Buffer): Buffer {
  try {
    return decrypt();
  } catch {
    throw new Pkcs12Error('wrong-password', 'cannot be decrypted with this password');
  }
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
function pkcs12Kdf(request: Pkcs12KdfRequest): Buffer {
  const { hash: name, purpose, password, salt, iterations, length } = request;
  const blockBytes = name === 'sha384' || name === 'sha512' ? 128 : 64;
  const diversifier = Buffer.alloc(blockBytes, purpose);
  const input = Buffer.concat([repeatToBlocks(salt, blockBytes), repeatToBlocks(password, blockBytes)]);
  const blocks: Buffer[] = [];
  for (let derivedBytes = 0; derivedBytes < length; ) {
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

/** Each block of the input becomes (block + addend + 1) modulo its size. */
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

// The MAC of a PKCS#12 file: either that of RFC 7292 §4, with PKCS#12's own derivation, or PBMAC1 (RFC 9579).

const OID_PBMAC1 = '1.2.840.113549.1.5.14';

const HASHES: Readonly<Record<string, { readonly name: Pkcs12Hash; readonly bytes: number }>> = {
  [OID.md5]: { name: 'md5', bytes: 16 },
  [OID.sha1]: { name: 'sha1', bytes: 20 },
  [OID.sha224]: { name: 'sha224', bytes: 28 },
  [OID.sha256]: { name: 'sha256', bytes: 32 },
  [OID.sha384]: { name: 'sha384', bytes: 48 },
  [OID.sha512]: { name: 'sha512', bytes: 64 },
};

const HMACS: Readonly<Record<string, string>> = {
  [OID.hmacWithSha1]: 'sha1',
  [OID.hmacWithSha256]: 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  [OID.hmacWithSha512]: 'sha512',
};

/** Verifies MacData over `content` with this password. */
export function verifyMac(macData: BerCursor, content: Uint8Array, password: EncodedPassword): boolean {
  const digestInfo = macData.sequence();
  const algorithm = readAlgorithm(digestInfo);
  const expected = digestInfo.octets();
  const salt = macData.octets();
  const iterations = macData.atEnd ? 1 : macData.number();
  const equals = (mac: Uint8Array): boolean =>
    mac.length === expected.length && timingSafeEqual(mac, expected);
  if (algorithm.oid === OID_PBMAC1) return equals(pbmac1(algorithm, content, password));
  const hash = HASHES[algorithm.oid];
  if (!hash) throw new Pkcs12Error('unsupported', `MAC ${algorithm.oid}`);
  // An empty password has two encodings: a lone terminator, or no octets at all.
  const passwords = password.text === '' ? [bmpPassword(''), Buffer.alloc(0)] : [bmpPassword(password.text)];
  checkIterations(iterations, LEGACY_ITERATIONS_MAX);
  return passwords.some((octets) => equals(pkcs12Mac({ hash, salt, iterations, password: octets }, content)));
}

interface MacParameters extends Pick<Pkcs12KdfRequest, 'salt' | 'iterations' | 'password'> {
  readonly hash: { readonly name: Pkcs12Hash; readonly bytes: number };
}

export function pkcs12Mac(parameters: MacParameters, content: Uint8Array): Buffer {
  const { hash, salt, iterations, password } = parameters;
  const purpose = KDF_PURPOSE.mac;
  const key = pkcs12Kdf({ hash: hash.name, purpose, password, salt, iterations, length: hash.bytes });
  return createHmac(hash.name, key).update(content).digest();
}

function pbmac1({ parameters }: AlgorithmIdentifier, content: Uint8Array, password: EncodedPassword): Buffer {
  const fields = readBer(parameters ?? new Uint8Array(), TAG.sequence).children();
  const derivation = readAlgorithm(fields);
  const hmac = HMACS[readAlgorithm(fields).oid];
  if (!hmac) throw new Pkcs12Error('unsupported', 'MAC algorithm of PBMAC1');
  const bytes = createHmac(hmac, '').digest().length;
  const key = derivePbkdf2(derivation, password, bytes);
  return createHmac(hmac, key).update(content).digest();
}
