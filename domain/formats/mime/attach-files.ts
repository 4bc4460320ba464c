/**
 * Attaches files to a message. In a multipart/mixed they are added after the last part; any other content becomes the
 * first part of a new multipart/mixed. Existing text and files are preserved byte for byte.
 */
import { Buffer } from 'node:buffer';
import { encodeBase64 } from './base64.ts';
import { structuredField } from './header.ts';
import { joinOctets, type Octets, sliceOctets, toOctets } from './octets.ts';
import { formatParameterised } from './parameters.ts';
import { contentFields, entityChunks, messageFields } from './split-header.ts';
import { asciiBytes, concatChunks } from './text.ts';
import type { MimeEntity } from './tree.ts';

/** A file small enough to be held in memory. */
export interface SmallFile {
  readonly name: string;
  readonly mediaType: string;
  readonly charset?: string | undefined;
  readonly octets: Uint8Array;
}

/** `octets` is the whole message and `root` its structure. Not for messages that their author signed or encrypted. */
export function attachFiles(
  octets: Octets,
  root: MimeEntity,
  files: readonly SmallFile[],
  newBoundary: () => string,
): Octets {
  const encodeParts = (boundary: string): Uint8Array =>
    Buffer.concat(files.flatMap((file) => [Buffer.from(`\r\n--${boundary}\r\n`), buildFilePart(file)]));
  const last = root.children.at(-1);
  if (last && root.contentType.value === 'multipart/mixed' && !root.defects.includes('not-closed')) {
    const boundary = root.contentType.parameters.get('boundary')?.trimEnd() ?? '';
    const rest = sliceOctets(octets, last.end, octets.sizeBytes);
    return joinOctets([sliceOctets(octets, 0, last.end), toOctets(encodeParts(boundary)), rest]);
  }
  const boundary = newBoundary();
  const start = Buffer.concat([
    messageFields(root),
    structuredField('Content-Type', `multipart/mixed; boundary="${boundary}"`),
    asciiBytes(`\r\n--${boundary}\r\n`),
    contentFields(root, null),
    asciiBytes('\r\n'),
  ]);
  const end = Buffer.concat([encodeParts(boundary), asciiBytes(`\r\n--${boundary}--\r\n`)]);
  return joinOctets([toOctets(start), sliceOctets(octets, root.bodyStart, root.end), toOctets(end)]);
}

function buildFilePart({ name, mediaType, charset, octets }: SmallFile): Uint8Array {
  const charsetParameter = charset === undefined ? [] : [['charset', charset] as const];
  const fields = Buffer.concat([
    structuredField('Content-Type', formatParameterised(mediaType, [...charsetParameter, ['name', name]])),
    structuredField('Content-Disposition', formatParameterised('attachment', [['filename', name]])),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
  return concatChunks(entityChunks(fields, encodeBase64([octets])));
}
