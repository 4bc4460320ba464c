/**
 * Password-based encryption as PKCS#12 files use it: PBES2 (RFC 8018 §6.2) and the old ciphers of RFC 7292 appendix C.
 */
import { createDecipheriv } from 'node:crypto';
import { type AlgorithmIdentifier, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { type BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { rc4 } from '#node/formats/crypto/cms/legacy-cipher.ts';
import { loadRc2Library } from '#node/formats/crypto/rc2-library.ts';
import {
  bmpPassword,
  checkIterations,
  derivePbkdf2,
  KDF_PURPOSE,
  LEGACY_ITERATIONS_MAX,
  type Pkcs12KdfRequest,
  pkcs12Kdf,
} from './key-derivation.ts';
import type { EncodedPassword } from './password-encodings.ts';
import { Pkcs12Error } from './pkcs12-error.ts';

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
  const derive = (purpose: Pkcs12KdfRequest['purpose'], length: number): Buffer =>
    pkcs12Kdf({ hash: 'sha1', purpose, password: bmpPassword(password.text), salt, iterations, length });
  const key = derive(KDF_PURPOSE.key, legacy.keyBytes);
  if (legacy.cipher === 'rc4') return Buffer.from(rc4(key).update(ciphertext));
  const iv = derive(KDF_PURPOSE.iv, 8);
  if (legacy.cipher === 'rc2') return decryptOrWrongPassword(() => decryptRc2(key, iv, ciphertext));
  // Two-key Triple DES uses its first key again as the third.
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
