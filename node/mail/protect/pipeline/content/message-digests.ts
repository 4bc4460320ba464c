/** The SHA-256 digests of a received message and its parts, for proofs of delivery. */

import { createHash } from 'node:crypto';
import { getFileName, isFile, listAttachments } from '#domain/formats/mime/attachment.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { ContentDigest, DeliveryStatement } from '#domain/mail/delivery-proof.ts';
import type { MailContent } from './content.ts';
import { unpackWinmailCached } from './winmail.ts';

const TEXTS_MAX = 10;
const FILES_MAX = 100;
const NAME_CHARS_MAX = 255;

type MessageDigests = Pick<
  DeliveryStatement['message'],
  'received' | 'texts' | 'attachments' | 'unlistedParts'
>;

/** Every copy of the message needs the same result. */
const cache = new WeakMap<MimeEntity, MessageDigests>();

export function digestMessage(mail: MailContent): MessageDigests {
  const digests = cache.get(mail.entity) ?? { received: digestReceived(mail), ...digestParts(mail) };
  cache.set(mail.entity, digests);
  return digests;
}

function digest(chunks: Iterable<Uint8Array>): ContentDigest {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  for (const chunk of chunks) {
    hash.update(chunk);
    sizeBytes += chunk.length;
  }
  return { sha256: hash.digest('hex'), sizeBytes };
}

/** Without the gateway's own Received field, which the sender's copy lacks. */
function digestReceived({ octets, entity }: MailContent): ContentDigest {
  const [first] = entity.header.fields;
  return digest(octets.chunks(first?.key === 'received' ? first.raw.length : 0, octets.sizeBytes));
}

/** The sender has the files that Outlook packed into `winmail.dat`, and never sees the container. */
function digestParts(packed: MailContent): Omit<MessageDigests, 'received'> {
  const { octets, entity } = unpackWinmailCached(packed).mail;
  const parts = listParts(entity);
  const texts = parts.filter((part) => !isFile(part));
  // Pictures in the text come last, so that they cannot displace an attachment.
  const files = new Set([...listAttachments(entity).map((file) => file.entity), ...parts.filter(isFile)]);
  const listedTexts = texts.slice(0, TEXTS_MAX);
  const listedFiles = [...files].filter(isFile).slice(0, FILES_MAX);
  const shorten = (text: string): string => text.slice(0, NAME_CHARS_MAX).toWellFormed();
  return {
    texts: listedTexts.map((part) => ({
      type: shorten(part.contentType.value),
      ...digest(decodedBody(octets, part)),
    })),
    attachments: listedFiles.map((part) => ({
      name: shorten(getFileName(part)),
      ...digest(decodedBody(octets, part)),
    })),
    unlistedParts: parts.length - listedTexts.length - listedFiles.length,
  };
}

/** An attached message counts as one part. */
function listParts(entity: MimeEntity): MimeEntity[] {
  const isMultipart = entity.contentType.value.startsWith('multipart/') && entity.children.length > 0;
  return isMultipart ? entity.children.flatMap(listParts) : [entity];
}
