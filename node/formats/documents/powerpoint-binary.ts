/** Reads a PowerPoint 97–2003 presentation ([MS-PPT]), including the earlier versions that a fast save leaves in it. */
import { constants, inflateSync, type ZlibOptions } from 'node:zlib';
import { decompressWithinLimit } from './archives.ts';
import { readOleStream, type Storage } from './compound-file.ts';
import { reportPictures } from './office-art.ts';
import { type ReaderContext, tryRead, UnreadableError } from './reader-context.ts';

const MASTER = 0x03f8;
const WIDE_TEXT = 0x0fa0;
const NARROW_TEXT = 0x0fa8;
const STRING = 0x0fba;
const OBJECT = 0x1011;
const TAG_DATA = 0x138b;
const ENCRYPTED_TOKEN = 0xf3_d1_c4_df;
const HEADER_BYTES = 8;

/** PowerPoint omits the end of the compressed data. */
const inflateTruncated = (bytes: Buffer, options: ZlibOptions): Buffer =>
  inflateSync(bytes, { ...options, finishFlush: constants.Z_SYNC_FLUSH });

export async function readPowerPointBinary(storage: Storage, context: ReaderContext): Promise<void> {
  const user = readOleStream(storage, 'current user');
  if (user.length >= 16 && user.readUInt32LE(12) === ENCRYPTED_TOKEN) throw new UnreadableError('encrypted');
  const stream = readOleStream(storage, 'powerpoint document');
  let masterEnd = 0;
  // A container's records follow its header, so one pass visits them all.
  for (let at = 0; at + HEADER_BYTES <= stream.length; ) {
    const flags = stream.readUInt16LE(at);
    const type = stream.readUInt16LE(at + 2);
    const end = at + HEADER_BYTES + stream.readUInt32LE(at + 4);
    if (end > stream.length) throw new UnreadableError('damaged');
    const data = stream.subarray(at + HEADER_BYTES, end);
    if (type === MASTER) masterEnd = end;
    if (type === WIDE_TEXT || type === NARROW_TEXT || type === STRING) {
      const text = `${data.toString(type === NARROW_TEXT ? 'latin1' : 'utf16le').replace(/[\r\v]/g, '\n')}\n`;
      if (type === STRING || at < masterEnd) context.writeAuxiliary(text);
      else context.write(text);
    }
    if (type === OBJECT)
      await tryRead(context, () =>
        context.readEmbedded(
          flags >> 4 === 1 ? decompressWithinLimit(inflateTruncated, data.subarray(4), context) : data,
        ),
      );
    at = (flags & 0xf) === 0xf || type === TAG_DATA ? at + HEADER_BYTES : end;
  }
  reportPictures(readOleStream(storage, 'pictures'), context);
}
