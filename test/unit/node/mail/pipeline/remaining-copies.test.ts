/** If a lost gateway had already delivered a message to a webmail mailbox, its recipient is still notified, once. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import { unsentCopies } from '#node/mail/pipeline/enqueue/unsent-copies.ts';

const copy = (queueId: string, followedBy?: OutgoingCopy[]): OutgoingCopy =>
  ({ header: { queueId }, chunks: [], ...(followedBy && { followedBy }) }) as unknown as OutgoingCopy;
const notification = copy('notification');
const copies = [copy('one', [notification]), copy('two', [notification]), copy('notice')];
const listUnsentIds = (...sentIds: string[]): string[] =>
  unsentCopies(copies, new Set(sentIds)).map(
    ({ header, followedBy = [] }) => header.queueId + followedBy.map((next) => `+${next.header.queueId}`),
  );

describe('the unsent copies of a message', () => {
  it('are all of them if nothing has been sent', () => {
    assert.deepEqual(listUnsentIds(), ['one+notification', 'two+notification', 'notice']);
  });
  it('are only the notification if the message is already in the mailbox', () => {
    assert.deepEqual(listUnsentIds('one', 'two', 'notice'), ['notification']);
  });
  it('request no proof of delivery for the notification about a message that has bounced', () => {
    const withProof = { header: { queueId: 'note', proof: { mailbox: {} } } } as OutgoingCopy;
    const hasProof = (...sentIds: string[]): boolean =>
      'proof' in unsentCopies([copy('one', [withProof])], new Set(sentIds))[0]!.header;
    assert.equal(hasProof('one'), true);
    assert.equal(hasProof('one', 'one.f1.0'), false);
  });
  it('do not include a notification that was already sent', () => {
    assert.deepEqual(listUnsentIds('one', 'notification'), ['two', 'notice']);
  });
});
