/** Consumers for the two ways of transferring a message: DATA, terminated by CRLF.CRLF, and BDAT, with a byte count (RFC 3030). */

import type { BodyReader } from './body-reader.ts';
import { type ByteConsumer, NEEDS_MORE } from './command-stream.ts';
import type { LineEndRepair } from './line-end-repair.ts';
import { REPLIES, type Reply } from './replies.ts';

/** The line handling of one message. Without `repair`, a bare CR or LF rejects the message. */
export interface LineHandling {
  readonly reader: BodyReader;
  readonly repair: LineEndRepair | null;
}

/** `onEnd` sends the reply. Commands after the message wait for it. */
export function createDataConsumer(
  sink: MessageSink,
  lines: LineHandling,
  onEnd: () => Promise<void>,
): ByteConsumer {
  return {
    consume(chunk) {
      const { chunks, end } = lines.reader.read(chunk);
      const backpressure = pushAll(sink, chunks, lines);
      if (end !== NEEDS_MORE) return onEnd().then(() => end);
      return backpressure ? backpressure.then(() => NEEDS_MORE) : NEEDS_MORE;
    },
  };
}

/**
 * Consumes one chunk of `sizeBytes` > 0. `lines` is null for a binary message. Without a sink the data is discarded, so
 * that the commands after it are still read correctly (RFC 3030 §4.2).
 */
export function createChunkConsumer(
  sink: MessageSink | null,
  lines: LineHandling | null,
  sizeBytes: number,
  onEnd: () => Promise<void>,
): ByteConsumer {
  let remaining = sizeBytes;
  return {
    consume(chunk) {
      const part = chunk.subarray(0, remaining);
      remaining -= part.length;
      const backpressure = lines
        ? sink && pushAll(sink, lines.reader.read(part).chunks, lines)
        : sink?.push(part);
      if (remaining === 0) return onEnd().then(() => part.length);
      return backpressure ? backpressure.then(() => NEEDS_MORE) : NEEDS_MORE;
    },
  };
}

/** After the last chunk, which may end in a CR. */
export function endChunks(sink: MessageSink, { reader, repair }: LineHandling): void {
  reader.finish();
  if (reader.hasBareLineEnd) void push(sink, repair?.finish() ?? null);
}

function pushAll(
  sink: MessageSink,
  chunks: readonly Uint8Array[],
  { reader, repair }: LineHandling,
): Promise<void> | undefined {
  if (reader.hasBareLineEnd && repair === null) return sink.reject(REPLIES.bareLineEnds);
  let backpressure: Promise<void> | undefined;
  for (const chunk of chunks) {
    backpressure = push(sink, repair ? repair.repair(chunk, reader.hasBareLineEnd) : chunk) ?? backpressure;
  }
  return backpressure;
}

function push(sink: MessageSink, chunk: Uint8Array | null): Promise<void> | undefined {
  if (chunk === null) return sink.reject(REPLIES.bareLineEnds);
  return chunk.length === 0 ? undefined : sink.push(chunk);
}

/** Receives the bytes of a message. */
export interface MessageSink {
  /** `chunk` must not be modified afterwards. A returned promise signals backpressure; it never rejects. */
  push(chunk: Uint8Array): Promise<void> | undefined;
  /** Only the first rejection counts. It is reported at the end of the message. */
  reject(reply: Reply): undefined;
  /** Completes the message. Never rejects. */
  finish(): Promise<Reply>;
  /** Discards an incomplete message. */
  abort(): void;
}
