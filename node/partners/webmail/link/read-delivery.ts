/** Reads a delivery from a gateway: its length and JSON, which are followed by the sealed message (protocol/delivery.ts). */

import type { Readable } from 'node:stream';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import {
  type AccessChangeDelivery,
  accessChangeSchema,
} from '#node/partners/webmail/protocol/access-change.ts';
import { type Delivery, deliverySchema } from '#node/partners/webmail/protocol/delivery.ts';

/** The limit for the JSON that precedes the sealed message in a delivery. */
const JSON_HEADER_BYTES_MAX = 64 * 1024;
const LENGTH_BYTES = 4;

class DeliveryError extends Error {
  readonly statusCode = 400;
}

export async function readDelivery(
  body: Readable,
): Promise<{ readonly delivery: Delivery | AccessChangeDelivery; readonly rest: AsyncIterable<Uint8Array> }> {
  const chunks = body[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  let buffered: Buffer = Buffer.alloc(0);
  const bufferAtLeast = async (bytes: number): Promise<void> => {
    while (buffered.length < bytes) {
      const next = await chunks.next();
      if (next.done) throw new DeliveryError('truncated delivery');
      buffered = Buffer.concat([buffered, next.value]);
    }
  };
  await bufferAtLeast(LENGTH_BYTES);
  const jsonBytes = buffered.readUInt32BE(0);
  if (jsonBytes > JSON_HEADER_BYTES_MAX) throw new DeliveryError('malformed delivery');
  const jsonEnd = LENGTH_BYTES + jsonBytes;
  await bufferAtLeast(jsonEnd);
  const parsed = deliverySchema
    .or(accessChangeSchema)
    .safeParse(parseJsonOrNull(buffered.subarray(LENGTH_BYTES, jsonEnd).toString('utf8')));
  if (!parsed.success) throw new DeliveryError('malformed delivery');
  return { delivery: parsed.data, rest: remainingChunks(buffered.subarray(jsonEnd), chunks) };
}

async function* remainingChunks(first: Buffer, chunks: AsyncIterator<Buffer>): AsyncGenerator<Uint8Array> {
  if (first.length > 0) yield first;
  for (let next = await chunks.next(); !next.done; next = await chunks.next()) yield next.value;
}
