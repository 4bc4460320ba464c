/** Checkpoints for a message to many servers. Each reply is durable by the time it is confirmed, and writes are batched. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { newAttempt, recordResult } from '#node/mail/send/attempts/attempt.ts';
import { createAttemptCheckpointer } from '#node/mail/send/attempts/attempt-checkpoints.ts';
import { localResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { QueuedState } from '#node/storage/queue/queue-state.ts';
import { newCopy } from '#test/support/node/mail/send/running-send.ts';

describe('replies that arrive while a checkpoint is being written', () => {
  it('share the next checkpoint, and wait for it', async () => {
    const writes: { marked: number; end: () => void }[] = [];
    const put = ({ recipients }: QueuedState): Promise<void> =>
      new Promise((end) =>
        writes.push({ marked: recipients.filter(({ state }) => state !== 'waiting').length, end }),
      );
    const checkpoint = createAttemptCheckpointer({ put }, () => 0);
    const recipients = Array.from({ length: 50 }, (_, n) => `r@outside-${n}.example`);
    const attempt = newAttempt(newCopy({ recipients }, 0).header, null, 1000);
    let resolvedCount = 0;
    const recordReply = (index: number): void => {
      recordResult(attempt, index, localResult('refused', '5.1.1', 'unknown'));
      void checkpoint(attempt).then(() => resolvedCount++);
    };
    const countResolvedAfterWrite = async (write: number): Promise<number> => {
      writes[write]?.end();
      await nextTurn();
      return resolvedCount;
    };
    for (let index = 0; index < 48; index++) recordReply(index);
    assert.equal(await countResolvedAfterWrite(0), 1);
    recordReply(48);
    assert.equal(await countResolvedAfterWrite(1), 48);
    assert.equal(await countResolvedAfterWrite(2), 49);
    recordReply(49);
    assert.deepEqual(
      writes.map(({ marked }) => marked),
      [1, 48, 49, 50],
    );
  });
});
