/** Reads the names and the content of the files in a 7z archive. They may be stored, or compressed with LZMA or LZMA2. */
import { crc32 } from 'node:zlib';
import { ByteCursor } from '#domain/formats/tnef/byte-cursor.ts';
import { decompressLzma } from './lzma.ts';
import { decompressLzma2 } from './lzma2.ts';
import { type ReaderContext, tryRead, UnreadableError } from './reader-context.ts';
import { type Folder, HeaderReader, ID, readFolders } from './seven-zip-header.ts';

const START_HEADER_BYTES = 32;
/** The offsets of its fields. */
const START_HEADER = { headerOffset: 12, headerSize: 20, headerChecksum: 28 };
const METHOD = { copy: '00', lzma: '030101', lzma2: '21', aes: '06f10701' };

export async function readSevenZip(bytes: Buffer, context: ReaderContext): Promise<void> {
  const body = bytes.subarray(START_HEADER_BYTES);
  const headerOffset = Number(bytes.readBigUInt64LE(START_HEADER.headerOffset));
  const headerBytes = new ByteCursor(body.subarray(headerOffset)).take(
    Number(bytes.readBigUInt64LE(START_HEADER.headerSize)),
  );
  let header = new HeaderReader(
    verifyChecksum(headerBytes, bytes.readUInt32LE(START_HEADER.headerChecksum), context),
  );
  if (body.length === 0) return;
  if (header.accept(ID.packedHeader))
    header = new HeaderReader(
      Buffer.concat(readFolders(header, body).map((folder) => unpack(folder, context))),
    );
  header.expect(ID.header);
  const folders = header.accept(ID.streams) ? readFolders(header, body) : [];
  header.expect(ID.files);
  header.readNumber(); // The number of files.
  for (let id = header.readNumber(); id !== ID.end; id = header.readNumber()) {
    const property = header.input.take(header.readNumber());
    if (id === ID.names) context.write(property.toString('utf16le', 1).replaceAll('\0', '\n'));
  }
  for (const folder of folders)
    await tryRead(context, async () => {
      const content = new ByteCursor(unpack(folder, context));
      for (const { sizeBytes, checksum } of folder.files)
        await context.readFile(
          verifyChecksum(content.take(sizeBytes ?? content.remaining), checksum, context),
        );
    });
}

function unpack({ coders, packed: [data], sizeBytes, checksum }: Folder, context: ReaderContext): Buffer {
  if (coders.some(({ method }) => method === METHOD.aes)) throw new UnreadableError('encrypted');
  const [coder] = coders;
  if (!data || !coder || coders.length > 1) throw new UnreadableError('unsupported');
  switch (coder.method) {
    case METHOD.copy:
      return verifyChecksum(data, checksum, context);
    case METHOD.lzma:
      return verifyChecksum(
        decompressLzma(data, coder.properties.readUInt8(), sizeBytes, context),
        checksum,
        context,
      );
    case METHOD.lzma2:
      return verifyChecksum(decompressLzma2(new ByteCursor(data), context), checksum, context);
    default:
      throw new UnreadableError('unsupported');
  }
}

/** Reports a mismatch, and returns the bytes either way. */
function verifyChecksum(bytes: Buffer, checksum: number | null, context: ReaderContext): Buffer {
  if (checksum !== null && crc32(bytes) !== checksum) context.reportUnreadable('damaged');
  return bytes;
}
