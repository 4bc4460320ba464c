/**
 * Content keys by key encapsulation: KEMRecipientInfo (RFC 9629) with ML-KEM (RFC 9936), HKDF and AES key wrap.
 */
import { createCipheriv, createDecipheriv, encapsulate, hkdfSync, type KeyObject } from 'node:crypto';
import { algorithm, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { type BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  type Der,
  type DerNode,
  encodeDer,
  integer,
  octetString,
  oid,
  sequence,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { constructedTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { HashName } from '../key-operations/port.ts';
import { type CertificateIdentifier, readCertificateIdentifier } from './issuer-and-serial.ts';
import { WRAP_IV, WRAPS } from './key-agreement.ts';

const KEMS: Readonly<Record<string, string>> = {
  'ml-kem-512': OID.mlKem512,
  'ml-kem-768': OID.mlKem768,
  'ml-kem-1024': OID.mlKem1024,
};
const KDFS: Readonly<Record<string, HashName>> = {
  [OID.hkdfSha256]: 'sha256',
  [OID.hkdfSha384]: 'sha384',
  [OID.hkdfSha512]: 'sha512',
};
/** RFC 9936 §2.1: mandatory for ML-KEM-768 and ML-KEM-1024, and suitable for ML-KEM-512 too. */
const SEND_WRAP = OID.aes256Wrap;
const SEND_WRAP_BYTES = 32;

/** RFC 9629 §5: the KDF's info input, built from the message's raw fields. */
const otherInfo = (wrap: Der, kekBytes: number, userKeyingMaterial: Der | null): Buffer =>
  encodeDer(sequence(wrap, integer(kekBytes), ...(userKeyingMaterial === null ? [] : [userKeyingMaterial])));

/** HKDF without a salt (RFC 9936 §2.2.1). */
const derive = (hash: HashName, secret: Uint8Array, info: Uint8Array, kekBytes: number): Buffer =>
  Buffer.from(hkdfSync(hash, secret, new Uint8Array(0), info, kekBytes));

/** OtherRecipientInfo for an ML-KEM key; `recipientId`: a RecipientIdentifier. */
export function encodeKemRecipientInfo(
  recipientId: DerNode,
  key: KeyObject,
  contentKey: Uint8Array,
): DerNode {
  const { sharedKey, ciphertext } = encapsulate(key);
  const wrap = algorithm(SEND_WRAP, 'absent');
  const kek = derive('sha256', sharedKey, otherInfo(wrap, SEND_WRAP_BYTES, null), SEND_WRAP_BYTES);
  const encryptor = createCipheriv('id-aes256-wrap', kek, WRAP_IV);
  const encrypted = Buffer.concat([encryptor.update(contentKey), encryptor.final()]);
  const info = sequence(
    integer(0),
    recipientId,
    algorithm(KEMS[key.asymmetricKeyType ?? ''] as string, 'absent'),
    octetString(ciphertext),
    algorithm(OID.hkdfSha256, 'absent'),
    integer(SEND_WRAP_BYTES),
    wrap,
    octetString(encrypted),
  );
  return tlv(constructedTag(4), oid(OID.kemRecipient), info);
}

export interface KemRecipientInfo {
  readonly recipientId: CertificateIdentifier;
  readonly ciphertext: Uint8Array;
  readonly displayName: string;
  /** Null if the KDF or key wrap is unsupported. The function returns null if the wrapped key fails its integrity check. */
  readonly unwrap: ((sharedSecret: Uint8Array) => Buffer | null) | null;
}

/** KEMRecipientInfo (RFC 9629 §3). Throws Asn1Error. */
export function readEncapsulation(fields: BerCursor): KemRecipientInfo {
  fields.number();
  const recipientId = readCertificateIdentifier(fields.next());
  const kem = readAlgorithm(fields).oid;
  const ciphertext = fields.octets();
  const hash = KDFS[readAlgorithm(fields).oid];
  const kekBytes = fields.number();
  const userKeyingMaterial = fields.optionalContext(0)?.raw ?? null;
  const wrapIdentifier = fields.next(TAG.sequence).raw;
  const wrapped = fields.octets();
  fields.finish();
  const wrap = WRAPS[readBer(wrapIdentifier).children().oid()];
  const parameterSet = Object.keys(KEMS).find((type) => KEMS[type] === kem);
  const displayName = `${parameterSet?.toUpperCase() ?? kem}, AES-${kekBytes * 8} key wrap`;
  if (hash === undefined || wrap?.keyBytes !== kekBytes || parameterSet === undefined) {
    return { recipientId, ciphertext, displayName, unwrap: null };
  }
  return {
    recipientId,
    ciphertext,
    displayName,
    unwrap(sharedSecret) {
      try {
        const kek = derive(
          hash,
          sharedSecret,
          otherInfo(wrapIdentifier, kekBytes, userKeyingMaterial),
          kekBytes,
        );
        const decryptor = createDecipheriv(wrap.cipher, kek, WRAP_IV);
        return Buffer.concat([decryptor.update(wrapped), decryptor.final()]);
      } catch {
        return null;
      }
    },
  };
}
