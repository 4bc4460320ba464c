/** The outcome of a message for each recipient. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { OutgoingMail } from '#domain/mail/stages.ts';
import { indexRecipientResults } from '#node/mail/pipeline/contracts/report.ts';

describe("a recipient's outcome", () => {
  it("lists each of the recipient's copies once and in order, with the first quarantine or bounce", () => {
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
      results.map((result) => ({
        copies: result.copies.map(({ index }) => index),
        quarantineReason: result.quarantined?.reason,
        failure: result.bounced?.failure,
      })),
      [
        { copies: [0, 2], quarantineReason: undefined, failure: undefined },
        { copies: [0, 1], quarantineReason: undefined, failure: 'recipient-key-missing' },
        { copies: [], quarantineReason: 'first', failure: undefined },
      ],
    );
  });
});
