/**
 * Attaches files to a message. In a multipart/mixed they are added after the last part; any other content becomes the
 * first part of a new multipart/mixed. Existing text and files are preserved byte for byte.
 */
import { Buffer } from 'node:buffer';
import { encodeBase64 } from './base64.ts';
import { structuredField } from './header.ts';
import { joinOctets, type Octets, octetsOf, windowOf } from './octets.ts';
import { formatParameterised } from './parameters.ts';
import { contentFields, entityPieces, messageFields } from './split-header.ts';
import { asciiBytes, gather } from './text.ts';
import type { MimeEntity } from './tree.ts';

/** A file small enough to be held in memory. */
export interface SmallFile {
  readonly name: string;
  readonly mediaType: string;
  readonly charset?: string | undefined;
  readonly octets: Uint8Array;
}

/** `octets` is the whole message and `root` its structure. Not for messages that their author signed or encrypted. */
export function withFiles(
  octets: Octets,
  root: MimeEntity,
  files: readonly SmallFile[],
  newBoundary: () => string,
): Octets {
  const parts = (boundary: string): Uint8Array =>
    Buffer.concat(files.flatMap((file) => [Buffer.from(`\r\n--${boundary}\r\n`), filePart(file)]));
  const last = root.children.at(-1);
  if (last && root.contentType.value === 'multipart/mixed' && !root.defects.includes('not-closed')) {
    const boundary = root.contentType.parameters.get('boundary')?.trimEnd() ?? '';
    const rest = windowOf(octets, last.end, octets.sizeBytes);
    return joinOctets([windowOf(octets, 0, last.end), octetsOf(parts(boundary)), rest]);
  }
  const boundary = newBoundary();
  const start = Buffer.concat([
    messageFields(root),
    structuredField('Content-Type', `multipart/mixed; boundary="${boundary}"`),
    asciiBytes(`\r\n--${boundary}\r\n`),
    contentFields(root, null),
    asciiBytes('\r\n'),
  ]);
  const end = Buffer.concat([parts(boundary), asciiBytes(`\r\n--${boundary}--\r\n`)]);
  return joinOctets([octetsOf(start), windowOf(octets, root.bodyStart, root.end), octetsOf(end)]);
}

function filePart({ name, mediaType, charset, octets }: SmallFile): Uint8Array {
  const encoded = charset === undefined ? [] : [['charset', charset] as const];
  const fields = Buffer.concat([
    structuredField('Content-Type', formatParameterised(mediaType, [...encoded, ['name', name]])),
    structuredField('Content-Disposition', formatParameterised('attachment', [['filename', name]])),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
  return gather(entityPieces(fields, encodeBase64([octets])));
}
