/** The SHA-256 digests of a message and its parts, for proofs of delivery. */

import { createHash } from 'node:crypto';
import { getFileName, isFile, listAttachments } from '#domain/formats/mime/attachment.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { ContentDigest, DeliveryStatement } from '#domain/mail/delivery-proof.ts';
import { extractMessageContent } from '#domain/partners/pdf/message-content.ts';
import type { MailContent } from './content.ts';

const TEXTS_MAX = 10;
const FILES_MAX = 100;
const NAME_CHARS_MAX = 255;

export type PartDigests = Pick<DeliveryStatement['message'], 'texts' | 'attachments' | 'unlistedParts'>;

interface Parts {
  readonly texts: readonly MimeEntity[];
  /** Pictures in the text come last, so that they cannot displace an attachment. */
  readonly files: ReadonlySet<MimeEntity>;
  readonly alternatives?: ReadonlySet<MimeEntity>;
}

/** Without the gateway's own Received field, which the sender's copy lacks. */
export function digestReceived({ octets, entity }: MailContent): ContentDigest {
  const [first] = entity.header.fields;
  return digest(octets.chunks(first?.key === 'received' ? first.raw.length : 0, octets.sizeBytes));
}

/** For a PDF or webmail: only what the gateway shows or attaches, which is one of several alternatives. */
export function digestDisplayedParts({ octets, entity }: MailContent): PartDigests {
  const { texts, attachments, inlineImages } = extractMessageContent(entity);
  const files = new Set([...attachments.map((file) => file.entity), ...inlineImages.values()]);
  return digestParts(octets, { texts, files });
}

/** For a message that the recipient's mail client displays. An attached message counts as one part. */
export function digestAllParts({ octets, entity }: MailContent): PartDigests {
  const parts: MimeEntity[] = [];
  const alternatives = new Set<MimeEntity>();
  const collect = (part: MimeEntity, isAlternative: boolean): void => {
    const { contentType, children } = part;
    if (contentType.value.startsWith('multipart/') && children.length > 0) {
      const offersChoice = contentType.value === 'multipart/alternative' && children.length > 1;
      for (const child of children) collect(child, isAlternative || offersChoice);
      return;
    }
    parts.push(part);
    if (isAlternative) alternatives.add(part);
  };
  collect(entity, false);
  const files = new Set([...listAttachments(entity).map((file) => file.entity), ...parts].filter(isFile));
  return digestParts(octets, { texts: parts.filter((part) => !isFile(part)), files, alternatives });
}

function digestParts(octets: Octets, { texts, files, alternatives }: Parts): PartDigests {
  const listedTexts = texts.slice(0, TEXTS_MAX);
  const listedFiles = [...files].slice(0, FILES_MAX);
  const shorten = (text: string): string => text.slice(0, NAME_CHARS_MAX).toWellFormed();
  const describe = (part: MimeEntity): ContentDigest & { isAlternative?: true } => ({
    ...digest(decodedBody(octets, part)),
    isAlternative: alternatives?.has(part) || undefined,
  });
  return {
    texts: listedTexts.map((part) => ({ type: shorten(part.contentType.value), ...describe(part) })),
    attachments: listedFiles.map((part) => ({ name: shorten(getFileName(part)), ...describe(part) })),
    unlistedParts: texts.length + files.size - listedTexts.length - listedFiles.length,
  };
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
