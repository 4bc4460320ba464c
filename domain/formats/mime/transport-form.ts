/**
 * Makes decrypted or unwrapped content safe for SMTP DATA without changing any file in it (RFC 8551 §3.1.2).
 *
 * Files that SMTP would damage become base64; everywhere else a bare CR or LF becomes CRLF. Encoding a file inside a
 * multipart/signed would invalidate the signature, so that entity is replaced by its content and reported to the caller.
 */
import { isFile } from './attachment.ts';
import { encodeBase64 } from './base64.ts';
import { inspectForTransport, type TransportFindings } from './findings.ts';
import { endsWithCrlf, lineEndsToCrlf } from './line-ends.ts';
import { terminatedField } from './normalise-field.ts';
import type { Octets } from './octets.ts';
import { contentFields, isContentField, messageFields } from './split-header.ts';
import { asciiBytes, latin1Text } from './text.ts';
import { type MimeEntity, walkEntities } from './tree.ts';

interface TransportForm {
  readonly chunks: Iterable<Uint8Array>;
  /** The outermost multipart/signed entities that lose their signature. */
  readonly unsigned: readonly MimeEntity[];
  /** A bare CR becomes a line end where a header field or a delimiter may follow it. */
  readonly mayChangeStructure: boolean;
}

/** Returns null if the message can be sent as it is. `root` spans all of `octets`. */
export function toTransportForm(octets: Octets, root: MimeEntity): TransportForm | null {
  const findings = inspectForTransport(octets.chunks());
  if (!isBinary(findings) && endsWithCrlf(octets, root.end)) return null;
  const changed = findChangedEntities(octets, root);
  if (!changed.has(root) && !findings.hasBareLineEnd) return null;
  const unsigned: MimeEntity[] = [];
  for (const entity of walkEntities(root)) {
    const content = signedContent(entity);
    if (content && changed.has(content) && entity.start >= (unsigned.at(-1)?.end ?? 0)) unsigned.push(entity);
  }
  const encoded = [...changed].filter(({ children }) => children.length === 0);
  const starts = [0, ...encoded.map(({ end }) => end)];
  const textEnd = root.children.length === 0 ? root.bodyStart : root.end;
  const mayChangeStructure = starts.some((start, i) =>
    hasBareCr(octets.chunks(start, encoded[i]?.bodyStart ?? textEnd)),
  );
  return { chunks: rewriteEntity(octets, changed, root, { isMessage: true }), unsigned, mayChangeStructure };
}

/** The leaves that need base64, in message order, and the entities that contain them. */
function findChangedEntities(octets: Octets, root: MimeEntity): Set<MimeEntity> {
  const changed = new Set<MimeEntity>();
  const visit = (entity: MimeEntity, isSigned = false): void => {
    const { children } = entity;
    for (const child of children) visit(child, isSigned || child === signedContent(entity));
    const isChanged =
      children.length === 0
        ? needsBase64(octets, entity, { isSigned })
        : children.some((child) => changed.has(child));
    if (isChanged) changed.add(entity);
  };
  visit(root);
  return changed;
}

function hasBareCr(chunks: Iterable<Uint8Array>): boolean {
  let last = '';
  for (const chunk of chunks) {
    const text = last + latin1Text(chunk);
    if (/\r[^\n]/.test(text)) return true;
    last = text.slice(-1);
  }
  return last === '\r';
}

const isBinary = (findings: TransportFindings): boolean =>
  findings.hasBareLineEnd || findings.hasNul || findings.hasLongLine;

const signedContent = ({ contentType, children }: MimeEntity): MimeEntity | undefined =>
  contentType.value === 'multipart/signed' && children.length === 2 ? children[0] : undefined;

function needsBase64(octets: Octets, part: MimeEntity, { isSigned }: { isSigned: boolean }): boolean {
  const { encoding, contentType, bodyStart, end } = part;
  // RFC 2045 §6.4: composite types must not be encoded.
  if (!/^(?:7bit|8bit|binary)$/.test(encoding) || /^(?:message|multipart)\//.test(contentType.value))
    return false;
  const findings = inspectForTransport(octets.chunks(bodyStart, end));
  if (findings.hasNul) return true;
  if (!isFile(part)) {
    // As a line end, a bare CR could start a delimiter.
    if (findings.hasBareLineEnd) return part.start > 0 && hasBareCr(octets.chunks(bodyStart, end));
    return encoding === 'binary' && findings.hasLongLine;
  }
  // In an entity that uses LF throughout, the signature is over the CRLF form.
  if (isSigned && encoding !== 'binary')
    return findings.hasLongLine || (findings.hasBareLineEnd && endsWithCrlf(octets, bodyStart));
  // DATA adds a line end to a message that lacks one.
  return isBinary(findings) || (end === octets.sizeBytes && end > bodyStart && !endsWithCrlf(octets, end));
}

/** `replaced`: the entity whose position and non-content fields `entity` takes. */
function* rewriteEntity(
  octets: Octets,
  changed: ReadonlySet<MimeEntity>,
  entity: MimeEntity,
  { isMessage, replaced = entity }: { readonly isMessage: boolean; readonly replaced?: MimeEntity },
): Generator<Uint8Array> {
  const readText = (start: number, end: number) => lineEndsToCrlf(octets.chunks(start, end));
  if (!changed.has(entity)) return yield* readText(entity.start, entity.end);
  const content = signedContent(entity);
  if (content && changed.has(content))
    return yield* rewriteEntity(octets, changed, content, { isMessage, replaced });
  const isLeaf = entity.children.length === 0;
  if (isLeaf || replaced !== entity) {
    const otherFields = isMessage
      ? [messageFields(replaced)]
      : replaced.header.fields.filter((field) => !isContentField(field)).map(terminatedField);
    yield* lineEndsToCrlf([
      ...otherFields,
      contentFields(entity, isLeaf ? 'base64' : null),
      asciiBytes('\r\n'),
    ]);
  } else yield* readText(entity.start, entity.bodyStart);
  if (isLeaf) return yield* encodeBase64(octets.chunks(entity.bodyStart, entity.end));
  let offset = entity.bodyStart;
  for (const child of entity.children) {
    yield* readText(offset, child.start);
    yield* rewriteEntity(octets, changed, child, {
      isMessage: entity.contentType.value.startsWith('message/'),
    });
    offset = child.end;
  }
  yield* readText(offset, entity.end);
}
