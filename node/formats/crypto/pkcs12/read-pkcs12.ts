/**
 * Reads PKCS#12 files (RFC 7292) with modern or legacy protection and any number and type of keys.
 *
 * Returns the raw PKCS#8 keys and certificates without interpreting them.
 */
import { createPrivateKey, createPublicKey } from 'node:crypto';
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { type BerCursor, type BerElement, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { verifyMac } from './mac.ts';
import { type EncodedPassword, listPasswordEncodings } from './password-encodings.ts';
import { decryptWithPassword } from './password-protection.ts';
import { Pkcs12Error } from './pkcs12-error.ts';

const FILE_BYTES_MAX = 4 * 1024 * 1024; // A key with a long chain has some 20 KB.
const BAGS_MAX = 1000;
const BAG_DEPTH_MAX = 4;
const OID_SAFE_CONTENTS_BAG = '1.2.840.113549.1.12.10.1.6';

interface Pkcs12Key {
  /** PrivateKeyInfo, DER. Secret: zero it after use. */
  readonly pkcs8: Buffer;
  /** For display only; may be empty. */
  readonly friendlyName: string;
  /** The certificate for this key, DER; null when the file has none. */
  readonly certificate: Uint8Array | null;
}

export interface Pkcs12Content {
  readonly keys: readonly Pkcs12Key[];
  /** All certificates in DER: those of the keys first, then the rest in file order. */
  readonly certificates: readonly Uint8Array[];
}

/** Throws Pkcs12Error (`wrong-password`, `malformed`, `unsupported`) and nothing else. */
export function readPkcs12(octets: Uint8Array, password: string): Pkcs12Content {
  if (octets.length > FILE_BYTES_MAX) throw new Pkcs12Error('malformed', 'the file is too large');
  let firstError: unknown = null;
  for (const encoding of listPasswordEncodings(password)) {
    try {
      return readWithPassword(octets, encoding);
    } catch (error) {
      if (!(error instanceof Pkcs12Error) || error.code !== 'wrong-password') throw error;
      firstError ??= error;
    }
  }
  throw firstError;
}

function readWithPassword(octets: Uint8Array, password: EncodedPassword): Pkcs12Content {
  let isAuthentic = false;
  try {
    const pfx = readBer(octets, TAG.sequence).children();
    pfx.number(); // The version.
    const safe = readDataContent(pfx.sequence());
    const macData = pfx.optional(TAG.sequence);
    if (macData && !verifyMac(macData.children(), safe, password)) {
      throw new Pkcs12Error('wrong-password', 'the integrity check failed with this password');
    }
    isAuthentic = macData !== null;
    return matchCertificates(readSafe(safe, password));
  } catch (error) {
    if (!(error instanceof Asn1Error) && !(error instanceof X509Error)) throw error;
    throw new Pkcs12Error('malformed', `${isAuthentic ? 'content' : 'file'}: ${error.message}`);
  }
}

/** Collects the keys and certificates of nested bags. `count` limits the bags of the whole file. */
interface BagCollector {
  readonly keys: { pkcs8: Buffer; friendlyName: string }[];
  readonly certificates: Uint8Array[];
  count: number;
}

/** AuthenticatedSafe: unencrypted and encrypted contents. */
function readSafe(safe: Uint8Array, password: EncodedPassword): BagCollector {
  const bags: BagCollector = { keys: [], certificates: [], count: 0 };
  const contents = readBer(safe, TAG.sequence).children();
  while (!contents.atEnd) {
    const content = contents.next(TAG.sequence);
    const type = content.children().oid();
    if (type === OID.data) readBags(readDataContent(content.children()), password, bags, 0);
    else if (type === OID.encryptedData)
      readBags(decryptContent(content.children(), password), password, bags, 0);
    else throw new Pkcs12Error('unsupported', `content of type ${type}`);
  }
  return bags;
}

/** ContentInfo of type data: the octets inside. */
function readDataContent(contentInfo: BerCursor): Uint8Array {
  const type = contentInfo.oid();
  if (type === OID.signedData) throw new Pkcs12Error('unsupported', 'protected by a signature');
  if (type !== OID.data) throw new Pkcs12Error('malformed', `content of type ${type}`);
  return contentInfo.next().children().octets();
}

/** EncryptedData (RFC 5652 §8). In a file without a MAC, a wrong password is detected by parsing the plaintext. */
function decryptContent(contentInfo: BerCursor, password: EncodedPassword): Uint8Array {
  contentInfo.oid();
  const encrypted = contentInfo.next().children().sequence();
  encrypted.number(); // The version.
  const content = encrypted.sequence();
  content.oid();
  const algorithm = readAlgorithm(content);
  const ciphertext = content.optionalContext(0)?.octets() ?? new Uint8Array();
  return checkDecrypted(decryptWithPassword(algorithm, password, ciphertext));
}

function checkDecrypted(plain: Buffer): Buffer {
  try {
    readBer(plain, TAG.sequence);
    return plain;
  } catch {
    throw new Pkcs12Error('wrong-password', 'cannot be decrypted with this password');
  }
}

/** SafeContents (RFC 7292 §4.2). */
function readBags(
  octets: Uint8Array,
  password: EncodedPassword,
  collector: BagCollector,
  depth: number,
): void {
  if (depth > BAG_DEPTH_MAX) throw new Pkcs12Error('malformed', 'bags are nested too deeply');
  const bags = readBer(octets, TAG.sequence).children();
  while (!bags.atEnd) {
    collector.count += 1;
    if (collector.count > BAGS_MAX) throw new Pkcs12Error('malformed', 'too many bags');
    readBag(bags.sequence(), password, collector, depth);
  }
}

function readBag(bag: BerCursor, password: EncodedPassword, collector: BagCollector, depth: number): void {
  const type = bag.oid();
  const value = bag.next().children().next();
  const attributes = bag.optional(TAG.set);
  switch (type) {
    case OID.keyBag:
      collector.keys.push({ pkcs8: Buffer.from(value.raw), friendlyName: readFriendlyName(attributes) });
      return;
    case OID.shroudedKeyBag: {
      const fields = value.children();
      const plain = decryptWithPassword(readAlgorithm(fields), password, fields.octets());
      collector.keys.push({ pkcs8: checkDecrypted(plain), friendlyName: readFriendlyName(attributes) });
      return;
    }
    case OID.certBag: {
      const fields = value.children();
      if (fields.oid() === OID.x509Certificate)
        collector.certificates.push(fields.next().children().octets());
      return;
    }
    case OID_SAFE_CONTENTS_BAG:
      readBags(value.raw, password, collector, depth + 1);
      return;
    default: // CRLs and secrets of other programs.
  }
}

/** Control characters are removed, since the name is displayed. */
function readFriendlyName(attributes: BerElement | null): string {
  const cursor = attributes?.children();
  while (cursor && !cursor.atEnd) {
    const attribute = cursor.sequence();
    if (attribute.oid() !== OID.friendlyName) continue;
    const values = attribute.set();
    const name = values.atEnd ? '' : values.next().text();
    return name.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '');
  }
  return '';
}

/** Matches certificates to keys by public key, because local key ids are too often missing or wrong. */
function matchCertificates({ keys, certificates }: BagCollector): Pkcs12Content {
  const spkis = certificates.map((der) => Buffer.from(readCertificate(der).spki));
  const found = keys.map(({ pkcs8, friendlyName }) => {
    const publicKey = derivePublicKey(pkcs8);
    const index = publicKey ? spkis.findIndex((spki) => spki.equals(publicKey)) : -1;
    return { pkcs8, friendlyName, certificate: certificates[index] ?? null };
  });
  const keyCertificates = found.flatMap(({ certificate }) => certificate ?? []);
  return { keys: found, certificates: [...new Set([...keyCertificates, ...certificates])] };
}

/** Returns null if Node cannot parse the key; the importer reports that itself. */
function derivePublicKey(pkcs8: Buffer): Buffer | null {
  try {
    const key = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
    return createPublicKey(key).export({ format: 'der', type: 'spki' });
  } catch {
    return null;
  }
}
