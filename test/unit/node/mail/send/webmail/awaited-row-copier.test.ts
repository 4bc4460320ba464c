/** What a webmail server can make a gateway do by listing rows in its polls. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { AwaitedRowCopier } from '#node/mail/send/webmail/awaited-row-copier.ts';
import { AWAITED_ROWS_MAX } from '#node/partners/webmail/protocol/poll.ts';

const buildRows = (poll: number) =>
  Array.from({ length: 20 }, (_, i) => ({ id: `${poll} ${i}`, key: 'mailbox/a', row: {} }));

it('copies a row once while it is in progress, and a limited number at a time', async (t) => {
  const confirmations = Promise.withResolvers();
  const source = { confirmAwaitedRow: () => confirmations.promise };
  const mergeRows = t.mock.fn(async () => ({ wanted: [] }));
  const copier = new AwaitedRowCopier();
  async function countMergesAfterPoll(number: number): Promise<number> {
    copier.copy(source, [{ mergeRows }], buildRows(number));
    await nextTurn();
    return mergeRows.mock.callCount();
  }

  assert.equal(await countMergesAfterPoll(1), 20);
  assert.equal(await countMergesAfterPoll(1), 20);
  for (const number of [2, 3]) await countMergesAfterPoll(number);
  assert.equal(await countMergesAfterPoll(4), AWAITED_ROWS_MAX);

  confirmations.reject(new Error('no answer in time'));
  await nextTurn();
  assert.equal(await countMergesAfterPoll(5), AWAITED_ROWS_MAX + 20);
});
