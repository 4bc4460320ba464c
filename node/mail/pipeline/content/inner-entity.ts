/** The entity that is signed or encrypted: content fields, protected copies of the header (RFC 9788), 7-bit body. */

import { prepareForSigning, type SigningPurpose } from '#domain/formats/mime/canonical.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { totalByteLength } from '#domain/formats/mime/text.ts';
import { type HeaderPolicy, protectHeader } from '#domain/mail/headers/header-protection.ts';
import { addLegacyDisplay } from '#domain/mail/headers/legacy-display.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type MailContent, parseContent } from './content.ts';

export interface InnerEntity {
  /** The outer header fields, each terminated by CRLF. */
  readonly outerFields: Uint8Array;
  readonly sevenBit: boolean;
  /** The entity's bytes, identical on every call. */
  chunks(): Iterable<Uint8Array>;
  /** The size of `chunks`, usually without reading them. */
  sizeBytes(): number;
}

export function buildInnerEntity(
  version: MessageVersion,
  purpose: SigningPurpose,
  isEncrypted: boolean,
  policy: HeaderPolicy,
): InnerEntity {
  const outerHeaderPolicy = version.hidesSubject ? 'hidden' : policy;
  // OpenPGP clients have long hidden the subject themselves, and would show it twice. S/MIME clients would not show it at all.
  const needsLegacyDisplay = isEncrypted && outerHeaderPolicy === 'hidden' && purpose === 'smime';
  const { octets, entity } = needsLegacyDisplay ? withLegacyDisplay(version) : version;
  const prepared = prepareForSigning(octets, entity, purpose);
  const { encoding, charset } = prepared;
  const header = protectHeader(entity, encoding, isEncrypted, outerHeaderPolicy, charset);
  return {
    outerFields: header.outer,
    sevenBit: prepared.sevenBit && header.sevenBit,
    chunks: () => entityChunks(header.inner, prepared.body()),
    sizeBytes: () => totalByteLength(entityChunks(header.inner, [])) + prepared.sizeBytes(),
  };
}

/** Adds the Legacy Display element (RFC 9788), unless the message would then exceed the MIME limits. */
function withLegacyDisplay(message: MailContent): MailContent {
  const octets = addLegacyDisplay(message.octets, message.entity, newBoundary());
  return (octets && parseContent(octets)) ?? message;
}
