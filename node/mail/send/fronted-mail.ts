/** A mail with one more field above it. */
import { Readable } from 'node:stream';
import type { OpenMail } from './open-mail.ts';

export function frontedMail(mail: OpenMail, front: Buffer): OpenMail {
  return {
    ...mail,
    facts: { ...mail.facts, sizeBytes: mail.facts.sizeBytes + front.length },
    sizeIn: (form) => mail.sizeIn(form) + front.length,
    content(asciiHeader) {
      const content = mail.content(asciiHeader);
      if (Buffer.isBuffer(content)) return Buffer.concat([front, content]);
      return Readable.from(withFront(front, content), { objectMode: false });
    },
  };
}

async function* withFront(front: Buffer, content: Readable): AsyncGenerator<Uint8Array> {
  yield front;
  yield* content;
}
