/** If a lost gateway had already delivered a message to a webmail mailbox, its recipient is still notified, once. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import { unsentCopies } from '#node/mail/pipeline/enqueue/unsent-copies.ts';

const copy = (queueId: string, followedBy?: OutgoingCopy[]): OutgoingCopy =>
  ({ header: { queueId }, chunks: [], ...(followedBy && { followedBy }) }) as unknown as OutgoingCopy;
const notification = copy('told');
const copies = [copy('one', [notification]), copy('two', [notification]), copy('notice')];
const getIds = (...left: string[]): string[] =>
  unsentCopies(copies, new Set(left)).map(
    ({ header, followedBy = [] }) => header.queueId + followedBy.map((next) => `+${next.header.queueId}`),
  );

describe('what remains to be sent of a message', () => {
  it("is everything for one of the gateway's own messages", () => {
    assert.deepEqual(getIds(), ['one+told', 'two+told', 'notice']);
  });
  it('is only the notification if the message is already in the mailbox', () => {
    assert.deepEqual(getIds('one', 'two', 'notice'), ['told']);
  });
  it('requests no proof of delivery for the notification about a message that has bounced', () => {
    const proved = { header: { queueId: 'note', proof: { mailbox: {} } } } as OutgoingCopy;
    const hasProof = (...left: string[]): boolean =>
      'proof' in unsentCopies([copy('one', [proved])], new Set(left))[0]!.header;
    assert.equal(hasProof('one'), true);
    assert.equal(hasProof('one', 'one.f1.0'), false);
  });
  it('is never a second notification', () => {
    assert.deepEqual(getIds('one', 'told'), ['two', 'notice']);
  });
});
