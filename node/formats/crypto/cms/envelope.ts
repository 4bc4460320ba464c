/**
 * Encrypts content for certificates: EnvelopedData in CBC, AuthEnvelopedData in GCM (RFC 5652 §6, RFC 5083, RFC 5084).
 *
 * Lengths are definite and computed in advance, so content of any size can be streamed.
 */
import type { CipherGCM } from 'node:crypto';
import {
  type Der,
  encodeDer,
  encodeDerHeader,
  integer,
  oid,
  setOf,
  sizeOf,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { constructedTag, primitiveTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { Content } from './content.ts';
import {
  AES_BLOCK_BYTES,
  type ContentAlgorithm,
  GCM_TAG_BYTES,
  newSendCipher,
  type SendCipher,
} from './content-cipher.ts';
import { type EnvelopeRecipient, encodeRecipientInfo } from './recipient-info.ts';

/**
 * Each pass over the result encrypts `content` again with the same key and nonce, so `content` must yield the same
 * octets every time.
 *
 * Throws RecipientKeyError if a certificate's key cannot encrypt. Iteration throws RangeError if `content` does not
 * have its declared size.
 */
export function createEnvelope(
  content: Content,
  request: { readonly recipients: readonly EnvelopeRecipient[]; readonly algorithm: ContentAlgorithm },
): Content {
  const cipher = newSendCipher(request.algorithm);
  const recipientInfos = request.recipients.map((recipient) => encodeRecipientInfo(recipient, cipher.key));
  const encryptedBytes = cipher.authenticated
    ? content.sizeBytes
    : content.sizeBytes - (content.sizeBytes % AES_BLOCK_BYTES) + AES_BLOCK_BYTES;
  const head = envelopePrefix(cipher, recipientInfos, encryptedBytes);
  return {
    sizeBytes: head.length + encryptedBytes + macFieldBytes(cipher),
    *chunks() {
      yield head;
      yield* encryptContent(content, cipher);
    },
  };
}

function* encryptContent(
  content: Content,
  { createCipher, authenticated }: SendCipher,
): Generator<Uint8Array> {
  const encryptor = createCipher();
  let size = 0;
  for (const chunk of content.chunks()) {
    size += chunk.length;
    yield encryptor.update(chunk);
  }
  if (size !== content.sizeBytes) throw new RangeError('content does not match its declared size');
  yield encryptor.final();
  if (!authenticated) return;
  // RFC 5083 §2.1: mac, an OCTET STRING.
  yield encodeDerHeader(TAG.octetString, GCM_TAG_BYTES);
  yield (encryptor as CipherGCM).getAuthTag();
}

/** What follows the encrypted octets: the GCM tag, with a DER header of two octets. */
const macFieldBytes = ({ authenticated }: SendCipher): number => (authenticated ? 2 + GCM_TAG_BYTES : 0);

/** Everything in front of the encrypted octets. */
function envelopePrefix(cipher: SendCipher, recipientInfos: readonly Der[], encryptedBytes: number): Buffer {
  const type = encodeDer(oid(OID.data));
  const identifier = encodeDer(cipher.identifier);
  const encryptedHeader = encodeDerHeader(primitiveTag(0), encryptedBytes);
  const infoBytes = type.length + identifier.length + encryptedHeader.length + encryptedBytes;
  const contentInfo = encodeDerHeader(TAG.sequence, infoBytes);
  const recipients = encodeDer(setOf(recipientInfos));
  const version = encodeDer(integer(envelopeVersion(cipher, recipientInfos)));
  const bodyBytes =
    version.length + recipients.length + contentInfo.length + infoBytes + macFieldBytes(cipher);
  const body = encodeDerHeader(TAG.sequence, bodyBytes);
  const bodyExplicit = encodeDerHeader(constructedTag(0), body.length + bodyBytes);
  const outerType = encodeDer(oid(cipher.authenticated ? OID.authEnvelopedData : OID.envelopedData));
  const outerBytes = outerType.length + bodyExplicit.length + body.length + bodyBytes;
  const outer = encodeDerHeader(TAG.sequence, outerBytes);
  const parts = [outer, outerType, bodyExplicit, body, version, recipients, contentInfo];
  return Buffer.concat([...parts, type, identifier, encryptedHeader]);
}

/** RFC 5652 §6.1: 0 when all recipients are of version 0, else 2. RFC 5083 §2.1: always 0. */
function envelopeVersion({ authenticated }: SendCipher, recipientInfos: readonly Der[]): number {
  if (authenticated) return 0;
  return recipientInfos.every(isVersion0) ? 0 : 2;
}

/** KeyTransRecipientInfo of version 0: SEQUENCE, then INTEGER 0. */
function isVersion0(info: Der): boolean {
  if (info instanceof Uint8Array || info.tag !== TAG.sequence) return false;
  const version = info.parts[0];
  return version !== undefined && sizeOf(version) === 3 && encodeDer(version)[2] === 0;
}
