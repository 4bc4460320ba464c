/** Serialises the multiparts of a message that is put together again after decryption. */

import { structuredField } from '#domain/formats/mime/header.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { formatParameterised } from '#domain/formats/mime/parameters.ts';
import { contentFields, entityChunks, isContentField } from '#domain/formats/mime/split-header.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import type { MailContent } from '#node/mail/pipeline/content/content.ts';
import { isContainer } from './part-list.ts';

/** A MIME entity. */
export type Chunks = Iterable<Uint8Array>;

/** Keeps the fields of the message, and the parameters that mark them as protected (RFC 9788). */
export function serialiseTopLevel(mail: MailContent, children: readonly Chunks[]): Chunks {
  const { header, contentType } = mail.entity;
  const wasMixed = isMixed(mail.entity);
  const fields = header.fields.filter((field) =>
    wasMixed ? field.key !== 'content-type' : !isContentField(field),
  );
  const parameters = [...contentType.parameters].filter(
    ([name]) => wasMixed || /^(?:hp|protected-headers)$/.test(name),
  );
  return serialiseMultipart(
    wasMixed ? mail : null,
    fields.map(terminatedField),
    'multipart/mixed',
    children,
    parameters,
  );
}

/** The preamble and epilogue of `original` stay. The boundary is new, because the sender's one may occur in what was decrypted. */
export function* serialiseMultipart(
  original: MailContent | null,
  fields: readonly Uint8Array[],
  type: string,
  children: readonly Chunks[],
  parameters: Iterable<readonly [string, string]> = [],
): Generator<Uint8Array> {
  const boundary = newBoundary();
  yield* fields;
  yield structuredField(
    'Content-Type',
    formatParameterised(type, new Map([...parameters, ['boundary', boundary]])),
  );
  if (original && original.entity.preambleEnd > original.entity.bodyStart) {
    yield asciiBytes('\r\n');
    yield* original.octets.chunks(original.entity.bodyStart, original.entity.preambleEnd);
  }
  for (const child of children) {
    yield asciiBytes(`\r\n--${boundary}\r\n`);
    yield* child;
  }
  yield asciiBytes(`\r\n--${boundary}--`);
  yield* original && original.entity.end > original.entity.epilogueStart
    ? original.octets.chunks(original.entity.epilogueStart, original.entity.end)
    : [asciiBytes('\r\n')];
}

/** Keeps only the content fields, since a part has no sender or subject. */
export const partChunks = ({ octets, entity }: MailContent): Chunks =>
  entityChunks(contentFields(entity, null), octets.chunks(entity.bodyStart, entity.end));

export const isMixed = (entity: MimeEntity): boolean =>
  isContainer(entity) && entity.contentType.value === 'multipart/mixed';
