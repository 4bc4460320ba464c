/** The outcome of a message for each recipient. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { OutgoingMail } from '#domain/mail/stages.ts';
import { indexRecipientResults } from '#node/mail/pipeline/contracts/report.ts';

describe("a recipient's outcome", () => {
  it('is the first quarantine or bounce, and each copy once, in order', () => {
    const copies = [['a', 'b', 'a'], ['b'], ['a']];
    const outgoing = copies.map(
      (originalRecipients, index) => ({ index, originalRecipients }) as unknown as OutgoingMail,
    );
    const quarantined = ['first', 'second'].map((reason) => ({
      recipient: { address: 'c' },
      reason,
      waitsFor: [],
    }));
    const bounced = [{ recipient: { address: 'b' }, failure: 'recipient-key-missing', text: '' } as const];
    const results = ['a', 'b', 'c'].map(indexRecipientResults({ outgoing, quarantined, bounced }));
    assert.deepEqual(
      results.map((result) => [
        result.copies.map(({ index }) => index),
        result.quarantined?.reason,
        result.bounced?.failure,
      ]),
      [
        [[0, 2], undefined, undefined],
        [[0, 1], undefined, 'recipient-key-missing'],
        [[], 'first', undefined],
      ],
    );
  });
});
