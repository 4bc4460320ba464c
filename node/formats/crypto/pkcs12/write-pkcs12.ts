/**
 * Writes PKCS#12 files that OpenSSL 3, NSS, Windows and macOS can read: PBES2 with AES-256-CBC and PBKDF2-HMAC-SHA-256
 * for keys and certificates, and a SHA-256 MAC.
 */
import { createCipheriv, pbkdf2Sync, randomBytes } from 'node:crypto';
import { algorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import {
  type DerNode,
  encodeDer,
  explicit,
  implicit,
  integer,
  octetString,
  oid,
  sequence,
  setOf,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { bmpPassword } from './key-derivation.ts';
import { pkcs12Mac } from './mac.ts';

/** The same for both derivations, since an attacker would target the weaker one. The whole file takes about 0.1 s. */
const ITERATIONS = 100_000;
const SALT_BYTES = 16;
/** The local key id that links a key to its certificates is one octet. */
export const KEYS_MAX = 255;

interface Pkcs12Entry {
  /** PrivateKeyInfo, DER. */
  readonly pkcs8: Uint8Array;
  /** This key's certificates in DER, the current one first. */
  readonly certificates: readonly Uint8Array[];
  /** The display name in certificate stores. */
  readonly friendlyName: string;
}

export interface Pkcs12Request {
  readonly keys: readonly Pkcs12Entry[];
  /** The issuing CAs' certificates, in DER. */
  readonly caCertificates: readonly Uint8Array[];
  readonly password: string;
}

export function writePkcs12({ keys, caCertificates, password }: Pkcs12Request): Buffer {
  if (keys.length > KEYS_MAX) throw new RangeError(`${keys.length} keys in one file`);
  const encrypt = createPasswordCipher(password);
  const certificateBags: DerNode[] = [];
  const keyBags: DerNode[] = [];
  for (const [index, { pkcs8, certificates, friendlyName }] of keys.entries()) {
    const bagAttributes = setOf([
      sequence(oid(OID.localKeyId), setOf([octetString(Uint8Array.of(index + 1))])),
      sequence(oid(OID.friendlyName), setOf([tlv(TAG.bmpString, bmpText(friendlyName))])),
    ]);
    for (const der of certificates) certificateBags.push(sequence(...certificateBag(der), bagAttributes));
    const { scheme, ciphertext } = encrypt(pkcs8);
    const shrouded = explicit(0, sequence(scheme, octetString(ciphertext)));
    keyBags.push(sequence(oid(OID.shroudedKeyBag), shrouded, bagAttributes));
  }
  for (const der of caCertificates) certificateBags.push(sequence(...certificateBag(der)));
  const certificateContent = encryptedContent(encrypt(encodeDer(sequence(...certificateBags))));
  const safe = encodeDer(sequence(certificateContent, dataContent(encodeDer(sequence(...keyBags)))));
  return encodeDer(sequence(integer(3), dataContent(safe), buildMacData(safe, password)));
}

const certificateBag = (der: Uint8Array): DerNode[] => [
  oid(OID.certBag),
  explicit(0, sequence(oid(OID.x509Certificate), explicit(0, octetString(der)))),
];

const dataContent = (octets: Uint8Array): DerNode =>
  sequence(oid(OID.data), explicit(0, octetString(octets)));

function encryptedContent({ scheme, ciphertext }: Encrypted): DerNode {
  const content = sequence(oid(OID.data), scheme, implicit(0, octetString(ciphertext)));
  return sequence(oid(OID.encryptedData), explicit(0, sequence(integer(0), content)));
}

interface Encrypted {
  readonly scheme: DerNode;
  readonly ciphertext: Buffer;
}

/** PBES2 (RFC 8018 §6.2). The key is derived once for all parts of a file, each with an IV of its own. */
function createPasswordCipher(password: string): (plain: Uint8Array) => Encrypted {
  const salt = randomBytes(SALT_BYTES);
  const key = pbkdf2Sync(Buffer.from(password, 'utf8'), salt, ITERATIONS, 32, 'sha256');
  const prf = algorithm(OID.hmacWithSha256, 'null');
  const derivation = algorithm(OID.pbkdf2, sequence(octetString(salt), integer(ITERATIONS), prf));
  return (plain) => {
    const iv = randomBytes(16);
    const cipher = createCipheriv('aes-256-cbc', key, iv);
    const ciphertext = Buffer.concat([cipher.update(plain), cipher.final()]);
    const scheme = algorithm(OID.pbes2, sequence(derivation, algorithm(OID.aes256Cbc, octetString(iv))));
    return { scheme, ciphertext };
  };
}

function buildMacData(safe: Uint8Array, password: string): DerNode {
  const salt = randomBytes(SALT_BYTES);
  const hash = { name: 'sha256', bytes: 32 } as const;
  const mac = pkcs12Mac({ hash, salt, iterations: ITERATIONS, password: bmpPassword(password) }, safe);
  const digestInfo = sequence(algorithm(OID.sha256, 'null'), octetString(mac));
  return sequence(digestInfo, octetString(salt), integer(ITERATIONS));
}

const bmpText = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();
