/** The MAC of a PKCS#12 file: either that of RFC 7292 §4, with PKCS#12's own derivation, or PBMAC1 (RFC 9579). */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { type AlgorithmIdentifier, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { type BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import {
  bmpPassword,
  checkIterations,
  derivePbkdf2,
  KDF_PURPOSE,
  LEGACY_ITERATIONS_MAX,
  type Pkcs12Hash,
  type Pkcs12KdfRequest,
  pkcs12Kdf,
} from './key-derivation.ts';
import type { EncodedPassword } from './password-encodings.ts';
import { Pkcs12Error } from './pkcs12-error.ts';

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
