/**
 * Replaces each multipart/signed with its content, for systems that cannot read it. Stage `decrypt` has already unwrapped opaque
 * and inline signatures. Attached messages and signed files are left as they are.
 */

import { joinOctets, type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { messageFields } from '#domain/formats/mime/split-header.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { contentFieldsWithoutHp } from '#domain/mail/headers/header-restoration.ts';
import { findSubjectMarkers } from '#domain/mail/headers/subject-markers.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { hasInvalidSignature } from '#domain/mail/status/status.ts';
import { detectProtection } from '#domain/mail/structure/protection-kind.ts';
import { computeVerdict, type Verdict } from '#domain/mail/structure/verdict.ts';
import { reason } from '#domain/policy/reasons.ts';
import { parseContent, withContent } from '#node/mail/pipeline/content/content.ts';
import { readClearSignedHeader } from '#node/mail/pipeline/decrypt/clear-signed-header.ts';
import { collectOutsideText } from '#node/mail/pipeline/decrypt/outside-text.ts';
import { withSignedOriginals } from '#node/mail/pipeline/decrypt/payload.ts';

interface Removal {
  readonly octets: Octets;
  /** Collects the multipart/signed entities that are removed. */
  readonly wrappers: MimeEntity[];
}

/** The original is attached if a signature is invalid or was not checked, or if anything but a signature would be lost. */
export function withoutSignatures(version: MessageVersion): MessageVersion {
  const { octets, entity, verdict } = version;
  // Outgoing mail is not verified, so no status would take the signature's place.
  if (verdict.signature === 'none' && !hasUncheckedSignature(verdict)) return version;
  const removal: Removal = { octets, wrappers: [] };
  const content = unwrap(entity, removal);
  const body = buildBody(content, removal);
  if (removal.wrappers.length === 0) return version;
  const { header, subjectMarkers = version.subjectMarkers } = buildMessageHeader(version, content);
  const unsigned = parseContent(joinOctets([header, ...body]));
  const notes = [...(version.notes ?? []), reason('step.signatureRemoved')];
  const needsOriginal =
    hasUncheckedSignature(verdict) ||
    hasInvalidLayer(verdict) ||
    removal.wrappers.some((wrapper) => hasOtherContent(octets, wrapper));
  if (!needsOriginal) return { ...withContent(version, unsigned), subjectMarkers, notes };
  const withOriginal = withContent(version, unsigned && withSignedOriginals(unsigned, [version]));
  return { ...withOriginal, subjectMarkers, notes, signatureRemoved: 'unwrapped' };
}

function unwrap(entity: MimeEntity, removal: Removal): MimeEntity {
  const [content] = entity.children;
  if (!content || entity.contentType.value !== 'multipart/signed') return entity;
  // What the gateway could not decrypt is for a mail client, which needs it as it is.
  if (detectProtection(removal.octets, content)?.kind === 'encrypted') return entity;
  removal.wrappers.push(entity);
  return unwrap(content, removal);
}

/** Without the signature, no client can show the signed header fields, so they replace the outer ones (RFC 9788 §4). */
function buildMessageHeader(
  { entity, verdict }: MessageVersion,
  content: MimeEntity,
): { readonly header: Octets } & Pick<MessageVersion, 'subjectMarkers'> {
  const restored = readClearSignedHeader(entity, verdict);
  if (!restored?.hasSubject || restored.payload !== content)
    return { header: joinOctets([toOctets(messageFields(entity)), buildHeader(content)]) };
  const header = toOctets(Buffer.concat([restored.fields, asciiBytes('\r\n')]));
  const subjectMarkers = findSubjectMarkers(entity.header, content.header, true);
  return { header, subjectMarkers: subjectMarkers ?? undefined };
}

const buildHeader = (content: MimeEntity): Octets =>
  toOctets(Buffer.concat([...contentFieldsWithoutHp(content), asciiBytes('\r\n')]));

/** Mailing lists and disclaimers put the signed message into a multipart/mixed. */
function buildBody(entity: MimeEntity, removal: Removal): Octets[] {
  const { octets } = removal;
  const segments: Octets[] = [];
  let offset = entity.bodyStart;
  for (const part of entity.contentType.value === 'multipart/mixed' ? entity.children : []) {
    const content = unwrap(part, removal);
    const header = content === part ? sliceOctets(octets, part.start, part.bodyStart) : buildHeader(content);
    segments.push(sliceOctets(octets, offset, part.start), header, ...buildBody(content, removal));
    offset = part.end;
  }
  return [...segments, sliceOctets(octets, offset, entity.end)];
}

const hasUncheckedSignature = ({ left = [] }: Verdict): boolean =>
  left.some(({ what, why }) => what === 'signed' && (why === 'form' || why === 'beside-html'));

/** The verdict describes only one of several signatures. */
const hasInvalidLayer = (verdict: Verdict): boolean =>
  [verdict, ...verdict.layers.map((layer) => computeVerdict([layer]))].some(hasInvalidSignature);

function hasOtherContent(octets: Octets, wrapper: MimeEntity): boolean {
  const unprotectedTexts = new Set<string>();
  collectOutsideText({ octets, entity: wrapper }, { unprotectedTexts });
  return (
    unprotectedTexts.size > 0 ||
    wrapper.children.length !== 2 ||
    [wrapper, ...wrapper.children].some(({ header }) => header.malformed.length > 0)
  );
}
