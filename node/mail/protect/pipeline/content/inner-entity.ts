/** The entity that is signed or encrypted: content fields, protected copies of the header (RFC 9788), 7-bit body. */

import { prepareForSigning, type SigningPurpose } from '#domain/formats/mime/canonical.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { totalByteLength } from '#domain/formats/mime/text.ts';
import { type HeaderPolicy, protectHeader } from '#domain/mail/headers/header-protection.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';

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
  const prepared = prepareForSigning(version.octets, version.entity, purpose);
  const { encoding, charset } = prepared;
  const outerHeaderPolicy = version.hidesSubject ? 'hidden' : policy;
  const header = protectHeader(version.entity, encoding, isEncrypted, outerHeaderPolicy, charset);
  return {
    outerFields: header.outer,
    sevenBit: prepared.sevenBit && header.sevenBit,
    chunks: () => entityChunks(header.inner, prepared.body()),
    sizeBytes: () => totalByteLength(entityChunks(header.inner, [])) + prepared.sizeBytes(),
  };
}
