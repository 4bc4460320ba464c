/** Puts what a cloud mail server or a webmail server expects before the content of a queued message. */

import { Readable } from 'node:stream';
import type { QueuedForWebmail } from '#node/storage/queue/queue-header.ts';
import type { QueuedMessage } from './queue/queued-message.ts';

/** The form that a webmail server takes: length and JSON of the delivery, then the sealed message. The queued header fields stay here. */
export function toWebmailPayload(
  message: QueuedMessage,
  { delivery, headerBytes }: QueuedForWebmail,
): QueuedMessage {
  const json = Buffer.from(JSON.stringify(delivery));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(json.length);
  return withPrefix(message, Buffer.concat([length, json]), headerBytes);
}

/** The message with `prefix` in place of its first `skipBytes`. */
export function withPrefix(message: QueuedMessage, prefix: Buffer, skipBytes = 0): QueuedMessage {
  const growth = prefix.length - skipBytes;
  async function* pieces(content: Readable): AsyncGenerator<Uint8Array> {
    yield prefix;
    let toSkip = skipBytes;
    for await (const piece of content as AsyncIterable<Uint8Array>) {
      const rest = piece.subarray(Math.min(toSkip, piece.length));
      toSkip -= piece.length - rest.length;
      if (rest.length > 0) yield rest;
    }
  }
  return {
    ...message,
    contentInfo: { ...message.contentInfo, sizeBytes: message.contentInfo.sizeBytes + growth },
    contentSize: (form) => message.contentSize(form) + growth,
    content(form) {
      const content = message.content(form);
      if (Buffer.isBuffer(content)) return Buffer.concat([prefix, content.subarray(skipBytes)]);
      return Readable.from(pieces(content));
    },
  };
}
