/** Reads a gzip file (RFC 1952), even if its checksums are wrong. */
import { gunzipSync, inflateRawSync, type ZlibOptions } from 'node:zlib';
import { ByteCursor } from '#domain/formats/tnef/byte-cursor.ts';
import { decompressWithinLimit } from './decompress.ts';
import { type ReaderContext, UnreadableError } from './reader-context.ts';

/** What zlib returns with the option `info`. */
interface ZlibResult {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}

const GZIP_FLAG = { headerChecksum: 2, extra: 4, name: 8, comment: 16 };
const GZIP_FLAGS_OFFSET = 3;
const GZIP_HEADER_BYTES = 10;
const GZIP_TRAILER_BYTES = 8;

/** RFC 1952 §2.3. */
function skipGzipHeader(member: Buffer): Buffer {
  const input = new ByteCursor(member);
  const flags = input.take(GZIP_HEADER_BYTES).readUInt8(GZIP_FLAGS_OFFSET);
  if (flags & GZIP_FLAG.extra) input.take(input.u16());
  if (flags & GZIP_FLAG.name) input.take(input.rest().indexOf(0) + 1);
  if (flags & GZIP_FLAG.comment) input.take(input.rest().indexOf(0) + 1);
  if (flags & GZIP_FLAG.headerChecksum) input.u16();
  return input.rest();
}

/** Ignores the checksums and sizes. `gunzipSync` returns nothing if one of them is wrong. */
function gunzipUnchecked(bytes: Buffer, context: ReaderContext): Buffer {
  const members: Buffer[] = [];
  let rest = bytes;
  function inflateMember(packed: Buffer, options: ZlibOptions): Buffer {
    const { buffer, engine } = inflateRawSync(packed, { ...options, info: true }) as unknown as ZlibResult;
    rest = packed.subarray(engine.bytesWritten + GZIP_TRAILER_BYTES);
    return Buffer.from(buffer); // Otherwise each tiny member would retain a whole output chunk.
  }
  while (rest.toString('latin1', 0, 2) === '\x1f\x8b')
    members.push(decompressWithinLimit(inflateMember, skipGzipHeader(rest), context));
  return Buffer.concat(members);
}

/** Some senders of DMARC reports append line breaks to the file. */
export function readGzip(bytes: Buffer, context: ReaderContext): Promise<void> {
  const end = bytes.findLastIndex((byte) => byte !== 0x0d && byte !== 0x0a) + 1;
  function gunzip(packed: Buffer, options: ZlibOptions): Buffer {
    const { buffer, engine } = gunzipSync(packed, { ...options, info: true }) as unknown as ZlibResult;
    // Node.js stops at a zero byte after a member, whatever follows it.
    if (packed.subarray(engine.bytesWritten).some((byte) => byte !== 0)) context.reportUnreadable('damaged');
    return buffer;
  }
  let content: Buffer;
  try {
    content = decompressWithinLimit(gunzip, bytes.subarray(0, end), context);
  } catch (error) {
    if (error instanceof UnreadableError) throw error;
    context.reportUnreadable('damaged');
    content = gunzipUnchecked(bytes, context);
  }
  return context.readFile(content);
}
