/** Reading a large message does not block other SMTP connections. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { CommandStream, NEEDS_MORE } from '#node/mail/receive/command-stream.ts';

it('lets other connections run while a large message arrives, and keeps its order', async () => {
  const chunks = Array.from({ length: 32 }, (_, n) => Buffer.alloc(64 * 1024, n));
  const consumed: Uint8Array[] = [];
  const stream = new CommandStream({
    command: async () => assert.fail('message data was read as a command'),
    lineTooLong: () => assert.fail('message data was read as a command'),
    bareLineFeed: () => false,
  });
  stream.divertTo({
    consume(chunk) {
      consumed.push(chunk);
      return NEEDS_MORE;
    },
  });
  const consumedAtNextTurn = nextTurn().then(() => consumed.length);
  for (const chunk of chunks) stream.write(chunk);
  await once(stream.end(), 'finish');
  assert.equal(await consumedAtNextTurn, 4, 'chunks consumed before other work could run');
  assert.ok(Buffer.concat(consumed).equals(Buffer.concat(chunks)));
});
