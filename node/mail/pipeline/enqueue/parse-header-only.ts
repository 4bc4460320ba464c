/** Reads the header of a message whose body may be unparsable. */

import { HEADER_BYTES_MAX } from '#domain/formats/mime/header.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';

/** Parses the header alone. The result has no fields if the header exceeds the limits. */
export function parseHeaderOnly(octets: Octets): MimeEntity {
  const head = Buffer.from(octets.slice(0, Math.min(octets.sizeBytes, HEADER_BYTES_MAX)));
  const ends = ['\r\n\r\n', '\n\n'].map((end) => head.indexOf(end)).filter((index) => index !== -1);
  const header = head.subarray(0, ends.length > 0 ? Math.min(...ends) + 2 : head.length);
  for (const bytes of [header, Buffer.alloc(0)]) {
    const parsed = parseMime(toOctets(bytes));
    if (parsed.kind === 'continue') return parsed.value;
  }
  throw new Error('cannot parse an empty header');
}
