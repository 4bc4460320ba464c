/** Edits a message's header while preserving all other octets. */

import type { Header } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';

/** Offsets refer to the message. `bytes` are complete fields with their line endings. */
export type HeaderEdit =
  | { readonly kind: 'delete'; readonly start: number; readonly end: number }
  | { readonly kind: 'replace'; readonly start: number; readonly end: number; readonly bytes: Uint8Array }
  /** Inserts before all fields, where trace fields go (RFC 5321 §4.4). The first edit ends up on top. */
  | { readonly kind: 'prepend'; readonly bytes: Uint8Array }
  /** Inserts after the last field. */
  | { readonly kind: 'append'; readonly bytes: Uint8Array };

/** Deletes every field of that name (lower case). */
export function deleteFields(header: Header, key: string): HeaderEdit[] {
  return header.fields
    .filter((field) => field.key === key)
    .map((field) => ({ kind: 'delete', start: field.start, end: field.end }));
}

/** Replaces the first field with that name and deletes the others. Appends the field if there is none. */
export function replaceField(header: Header, key: string, bytes: Uint8Array): HeaderEdit[] {
  const [first, ...others] = deleteFields(header, key);
  if (first === undefined || first.kind !== 'delete') return [{ kind: 'append', bytes }];
  return [{ ...first, kind: 'replace', bytes }, ...others];
}

/** Streams the edited message. Overlapping edits are a bug in the caller. */
export function* applyEdits(
  octets: Octets,
  header: Header,
  edits: readonly HeaderEdit[],
): Generator<Uint8Array> {
  for (const edit of edits) if (edit.kind === 'prepend') yield edit.bytes;
  const inPlaceEdits = edits.filter((edit) => edit.kind === 'delete' || edit.kind === 'replace');
  inPlaceEdits.sort((a, b) => a.start - b.start);
  let offset = header.start;
  for (const edit of inPlaceEdits) {
    if (edit.start < offset || edit.end > header.end)
      throw new RangeError('header edits overlap or extend past the header');
    if (edit.start > offset) yield octets.slice(offset, edit.start);
    if (edit.kind === 'replace') yield edit.bytes;
    offset = edit.end;
  }
  if (header.end > offset) yield octets.slice(offset, header.end);
  const appended = edits.filter((edit) => edit.kind === 'append');
  // A message that consists only of a header may lack its final line ending.
  if (appended.length > 0 && header.end > offset && octets.slice(header.end - 1, header.end)[0] !== 0x0a) {
    yield Uint8Array.of(0x0d, 0x0a);
  }
  for (const edit of appended) yield edit.bytes;
  yield* octets.chunks(header.end, octets.sizeBytes);
}
