/**
 * Reads the protected header of a message that keeps its multipart/signed (RFC 9788 §4). Most clients show the outer header
 * instead, which anyone on the way can edit.
 */

import { decodeSubjectLeniently } from '#domain/formats/mime/subject.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { type RestoredHeader, restoreHeader } from '#domain/mail/headers/header-restoration.ts';
import { findSubjectMarkers, type SubjectMarkers } from '#domain/mail/headers/subject-markers.ts';
import type { Verdict } from '#domain/mail/structure/verdict.ts';

export function unwrapSignedContent(entity: MimeEntity): MimeEntity {
  const [content] = entity.children;
  return content && entity.contentType.value === 'multipart/signed' ? unwrapSignedContent(content) : entity;
}

/** The addresses that may replace the outer From. */
export const getSignerAddresses = ({ signature, signer }: Verdict): readonly string[] =>
  signature === 'valid' ? (signer?.addresses ?? []) : [];

/** Returns null unless the message is clear-signed, and the signature is valid. */
export function readClearSignedHeader(entity: MimeEntity, verdict: Verdict): RestoredHeader | null {
  const content = unwrapSignedContent(entity);
  const isSigned = content !== entity && (verdict.signature === 'valid' || verdict.signature === 'gateway');
  return isSigned ? restoreHeader(entity.header, content, getSignerAddresses(verdict)) : null;
}

/** Returns null if no valid signature covers the subject, or its absence. */
export function findSignedSubject(
  entity: MimeEntity,
  verdict: Verdict,
): { readonly text: string; readonly markers: SubjectMarkers | null } | null {
  const signed = readClearSignedHeader(entity, verdict);
  if (!signed || !(signed.hasSubject || signed.scheme === 'hp')) return null;
  const { header } = signed.payload;
  return { text: decodeSubjectLeniently(header), markers: findSubjectMarkers(entity.header, header, true) };
}
