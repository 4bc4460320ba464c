/** Streams CompressedData (RFC 3274) within the size budget that all layers of a message share. */
import { Readable } from 'node:stream';
import { createInflate } from 'node:zlib';
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { BerCursor } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { constructedTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import { BerStream } from './ber-stream.ts';
import { enterContentInfo, readContentTypeOid } from './cms-type.ts';

const SMALL_ELEMENT_BYTES_MAX = 4096;

export interface CompressedSource {
  readonly cms: Iterable<Uint8Array>;
  /** Receives the content, which must be discarded unless the outcome is `decompressed`. */
  readonly onContent: (chunk: Uint8Array) => void;
  /** The remaining budget for decompressed data. */
  readonly bytesMax: number;
}

export interface CompressedReport {
  readonly outcome: 'decompressed' | 'failed';
  readonly reason: 'malformed' | 'unsupported-algorithm' | 'too-large' | null;
  readonly contentType: string | null;
  /** The decompressed size, to be deducted from the budget even on failure. */
  readonly contentBytes: number;
}

/** Rejects only if the source or the sink throws, never because of the message. */
export async function readCompressed(source: CompressedSource): Promise<CompressedReport> {
  const stream = new BerStream(source.cms);
  let contentType: string | null = null;
  let contentBytes = 0;
  const report = (reason: CompressedReport['reason']): CompressedReport => {
    return { outcome: reason === null ? 'decompressed' : 'failed', reason, contentType, contentBytes };
  };
  try {
    if (enterContentInfo(stream) !== OID.compressedData) return report('malformed');
    stream.enter(constructedTag(0));
    stream.enter(TAG.sequence);
    stream.element(SMALL_ELEMENT_BYTES_MAX); // The version is redundant.
    const algorithm = readAlgorithm(new BerCursor(stream.element(SMALL_ELEMENT_BYTES_MAX)));
    if (algorithm.oid !== OID.zlibCompress) return report('unsupported-algorithm');
    stream.enter(TAG.sequence);
    contentType = readContentTypeOid(stream);
    stream.enter(constructedTag(0));
    for await (const chunk of inflateChunks(stream.octets())) {
      contentBytes += chunk.length;
      if (contentBytes > source.bytesMax) return report('too-large');
      source.onContent(chunk);
    }
    for (let depth = 0; depth < 4; depth++) stream.leave();
    return report(null);
  } catch (error) {
    if (error instanceof Asn1Error || isZlibError(error)) return report('malformed');
    throw error;
  } finally {
    stream.close();
  }
}

async function* inflateChunks(chunks: Iterable<Uint8Array>): AsyncGenerator<Buffer> {
  // Copy the chunks, since the source may reuse them while zlib is reading them in another thread.
  const compressed = Readable.from(copyChunks(chunks), { objectMode: true });
  const inflate = createInflate();
  compressed.on('error', (error) => inflate.destroy(error));
  compressed.pipe(inflate);
  try {
    yield* inflate as AsyncIterable<Buffer>;
  } finally {
    compressed.destroy();
  }
}

function* copyChunks(chunks: Iterable<Uint8Array>): Generator<Buffer> {
  for (const chunk of chunks) yield Buffer.from(chunk);
}

function isZlibError(error: unknown): boolean {
  return error instanceof Error && 'code' in error && String(error.code).startsWith('Z_');
}
