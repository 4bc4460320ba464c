/** Streams a message's attachments as a ZIP archive, without buffering any of them. */
import { Readable } from 'node:stream';
import { ZipFile } from 'yazl';

interface PackedFile {
  /** Unique, without folders. */
  readonly name: string;
  content(): Iterable<Uint8Array>;
}

/** Most attachments are already compressed. */
const ENTRY_OPTIONS = { compressionLevel: 1, mode: 0o100600 };

export function zipStream(files: readonly PackedFile[], atMs: number): Readable {
  const zip = new ZipFile();
  const out = zip.outputStream as Readable;
  zip.on('error', (error: Error) => out.destroy(error));
  for (const { name, content } of files)
    zip.addReadStreamLazy(name, { ...ENTRY_OPTIONS, mtime: new Date(atMs) }, (callback) =>
      callback(null, Readable.from(copyChunks(content()), { objectMode: false })),
    );
  zip.end();
  return out;
}

/** Copies each chunk, since the source may reuse it. */
export function* copyChunks(bytes: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const chunk of bytes) yield Uint8Array.from(chunk);
}
