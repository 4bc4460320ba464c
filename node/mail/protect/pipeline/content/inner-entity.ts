/** The entity that is signed or encrypted: content fields, protected copies of the header (RFC 9788), 7-bit body. */

import { prepareForSigning, type SigningPurpose } from '#domain/formats/mime/canonical.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { sizeOf } from '#domain/formats/mime/text.ts';
import { type HeaderPolicy, protectHeader } from '#domain/mail/headers/header-protection.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';

export interface InnerEntity {
  /** The outer header fields, each terminated by CRLF. */
  readonly outerFields: Uint8Array;
  readonly sevenBit: boolean;
  /** The entity's bytes, identical on every call. */
  pieces(): Iterable<Uint8Array>;
  /** The size of `pieces`, usually without reading them. */
  sizeBytes(): number;
}

export function buildInnerEntity(
  version: MessageVersion,
  purpose: SigningPurpose,
  encrypts: boolean,
  policy: HeaderPolicy,
): InnerEntity {
  const prepared = prepareForSigning(version.octets, version.entity, purpose);
  const { encoding, charset } = prepared;
  const outerHeaderPolicy = version.hidesSubject ? 'hidden' : policy;
  const header = protectHeader(version.entity, encoding, encrypts, outerHeaderPolicy, charset);
  return {
    outerFields: header.outer,
    sevenBit: prepared.sevenBit && header.sevenBit,
    pieces: () => entityChunks(header.inner, prepared.body()),
    sizeBytes: () => sizeOf(entityChunks(header.inner, [])) + prepared.sizeBytes(),
  };
}
