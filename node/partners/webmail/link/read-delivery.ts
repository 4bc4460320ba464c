/** Reads what a gateway gives: what it says of the mail, and the sealed octets behind, as they come. */
import type { Readable } from 'node:stream';
import { type Delivery, deliverySchema } from '#node/partners/webmail/protocol/delivery.ts';

const TOLD_BYTES_MAX = 64 * 1024;

class DeliveryError extends Error {
  readonly statusCode = 400;
}

export async function readDelivery(
  body: Readable,
): Promise<{ readonly delivery: Delivery; readonly rest: AsyncIterable<Uint8Array> }> {
  const pieces = body[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  let held: Buffer = Buffer.alloc(0);
  const atLeast = async (bytes: number): Promise<void> => {
    while (held.length < bytes) {
      const next = await pieces.next();
      if (next.done) throw new DeliveryError('cut off');
      held = Buffer.concat([held, next.value]);
    }
  };
  await atLeast(4);
  const toldBytes = held.readUInt32BE(0);
  if (toldBytes > TOLD_BYTES_MAX) throw new DeliveryError('not a delivery');
  await atLeast(4 + toldBytes);
  const read = deliverySchema.safeParse(jsonOf(held.subarray(4, 4 + toldBytes)));
  if (!read.success) throw new DeliveryError('not a delivery');
  return { delivery: read.data, rest: following(held.subarray(4 + toldBytes), pieces) };
}

async function* following(first: Buffer, pieces: AsyncIterator<Buffer>): AsyncGenerator<Uint8Array> {
  if (first.length > 0) yield first;
  for (let next = await pieces.next(); !next.done; next = await pieces.next()) yield next.value;
}

function jsonOf(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString('utf8'));
  } catch {
    return null;
  }
}
