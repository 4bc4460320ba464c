/** Writes the content of a message to the next hop, after DATA or as one BDAT chunk, and reads the reply. */

import type { Readable } from 'node:stream';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { asBuffer } from '#domain/formats/mime/text.ts';
import { COMPLETION_REPLY } from './delivery-result.ts';
import type { ContentEncoder } from './dot-stuffing.ts';
import type { CommandTimeouts, SmtpSession } from './session.ts';
import { SessionError, unexpectedReply } from './session-error.ts';

const BLOCK_BYTES = 64 * 1024;
/** A write to a fast next hop completes at once, so a large message would keep all other deliveries waiting. */
const BLOCKS_PER_TURN = 8;

const WRONG_SIZE = 'the message size has changed';

/** The content could not be read completely. */
export class UnreadableContentError extends Error {}

/** Returns the reply to the final dot. After an earlier reply, it closes the connection without sending the dot. */
export async function sendContent(
  session: SmtpSession,
  content: Buffer | Readable,
  encoder: ContentEncoder,
  timeouts: CommandTimeouts,
): Promise<string> {
  const { socket, replies } = session;
  let pendingBlock: Buffer | null = null; // Lets a small message go out in one write with its final dot.
  let blocks = 0;
  for await (const chunk of iterateContent(content)) {
    const octets = encoder.encode(chunk);
    for (let offset = 0; offset < octets.length; offset += BLOCK_BYTES) {
      if (pendingBlock !== null) {
        blocks += 1;
        if (blocks % BLOCKS_PER_TURN === 0) await yieldToEventLoop();
        if (!(await writeBlock(session, pendingBlock, timeouts.blockMs)))
          return readEarlyReply(session, timeouts);
      }
      pendingBlock = octets.subarray(offset, offset + BLOCK_BYTES);
    }
  }
  if (replies.hasUnsolicitedReply) return readEarlyReply(session, timeouts);
  socket.write(Buffer.concat([pendingBlock ?? Buffer.alloc(0), encoder.end()]));
  const reply = await replies.next(timeouts.endMs);
  if (!COMPLETION_REPLY.test(reply)) throw unexpectedReply('the end of the message', reply);
  // A long message may have been rejected before its end. A second reply could follow and be mistaken for the next
  // command's.
  if (reply.startsWith('421') || (blocks > 0 && !reply.startsWith('2'))) socket.destroy();
  return reply;
}

/**
 * Sends the whole message unchanged as one BDAT chunk (RFC 3030 §2). The size is announced first, so if the content
 * ends early, the connection is closed and nothing is delivered.
 */
export function createBdatEncoder(sizeBytes: number): ContentEncoder {
  const command = Buffer.from(`BDAT ${sizeBytes} LAST\r\n`);
  let remaining = sizeBytes;
  return {
    encode(chunk) {
      const octets = asBuffer(chunk);
      const isFirst = remaining === sizeBytes && octets.length > 0;
      remaining -= octets.length;
      if (remaining < 0) throw new UnreadableContentError(WRONG_SIZE); // The rest would be read as commands.
      return isFirst ? Buffer.concat([command, octets]) : octets;
    },
    end() {
      if (remaining !== 0) throw new UnreadableContentError(WRONG_SIZE);
      return sizeBytes === 0 ? command : Buffer.alloc(0);
    },
  };
}

async function* iterateContent(content: Buffer | Readable): AsyncGenerator<Uint8Array> {
  if (!('destroy' in content)) {
    yield content;
    return;
  }
  const chunks = content[Symbol.asyncIterator]() as AsyncIterator<Uint8Array>;
  for (;;) {
    let next: IteratorResult<Uint8Array>;
    try {
      next = await chunks.next();
    } catch (error) {
      throw new UnreadableContentError((error as Error).message);
    }
    if (next.done) return;
    yield next.value;
  }
}

/** Writes a block. Returns false if the next hop has replied or disconnected, and rejects if it stops reading for `timeoutMs`. */
function writeBlock({ socket, replies }: SmtpSession, block: Buffer, timeoutMs: number): Promise<boolean> {
  if (replies.hasUnsolicitedReply || !socket.writable) return Promise.resolve(false);
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      replies.onActivity = null;
      reject(new SessionError('timeout', 'the next hop stopped reading the message'));
    }, timeoutMs);
    const finish = (isWritten: boolean): void => {
      clearTimeout(timer);
      replies.onActivity = null;
      resolve(isWritten);
    };
    replies.onActivity = () => finish(false);
    socket.write(block, (error) => finish(!error));
  });
}

async function readEarlyReply({ socket, replies }: SmtpSession, timeouts: CommandTimeouts): Promise<string> {
  const reply = await replies.next(timeouts.replyMs);
  socket.destroy();
  if (reply.startsWith('2'))
    throw new SessionError('protocol', 'the next hop replied before the end of the message');
  return reply;
}
