/** A letter for a mailbox that another gateway has brought there before it was lost: its reader is told of it, once. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import { unsentCopies } from '#node/mail/protect/pipeline/enqueue/enqueue.ts';

const copy = (queueId: string, followedBy?: OutgoingCopy[]): OutgoingCopy =>
  ({ header: { queueId }, pieces: [], ...(followedBy && { followedBy }) }) as unknown as OutgoingCopy;
const told = copy('told');
const copies = [copy('one', [told]), copy('two', [told]), copy('notice')];
const idsOf = (...left: string[]): string[] =>
  unsentCopies(copies, new Set(left)).map(
    ({ header, followedBy = [] }) => header.queueId + followedBy.map((next) => `+${next.header.queueId}`),
  );

describe('what is still to leave of a mail', () => {
  it('is all of a mail of our own', () => {
    assert.deepEqual(idsOf(), ['one+told', 'two+told', 'notice']);
  });
  it('is the announcement alone when the letter has arrived', () => {
    assert.deepEqual(idsOf('one', 'two', 'notice'), ['told']);
  });
  it('is no second announcement', () => {
    assert.deepEqual(idsOf('one', 'told'), ['two', 'notice']);
  });
});
