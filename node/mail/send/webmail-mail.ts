/** A queued mail as a webmail server takes it: what it is told, and the sealed octets. What names the mail stays here. */
import { Readable } from 'node:stream';
import type { QueuedForWebmail } from '#node/storage/queue/queue-header.ts';
import type { OpenMail } from './open-mail.ts';

export function packedMail(mail: OpenMail, { delivery, headerBytes }: QueuedForWebmail): OpenMail {
  const told = Buffer.from(JSON.stringify(delivery));
  const front = Buffer.alloc(4);
  front.writeUInt32BE(told.length);
  const before = front.length + told.length - headerBytes;
  return {
    ...mail,
    facts: { ...mail.facts, sizeBytes: mail.facts.sizeBytes + before },
    sizeIn: (form) => mail.sizeIn(form) + before,
    content(form) {
      const content = mail.content(form);
      if (Buffer.isBuffer(content)) return Buffer.concat([front, told, content.subarray(headerBytes)]);
      return Readable.from(packed([front, told], headerBytes, content), { objectMode: false });
    },
  };
}

async function* packed(
  front: readonly Uint8Array[],
  skipBytes: number,
  content: Readable,
): AsyncGenerator<Uint8Array> {
  yield* front;
  let left = skipBytes;
  for await (const piece of content as AsyncIterable<Buffer>) {
    const kept = piece.subarray(Math.min(left, piece.length));
    left -= piece.length - kept.length;
    if (kept.length > 0) yield kept;
  }
}
