/** What the queue and quarantine listings say about a message. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { queueHeld } from '#node/admin/cli/held-commands.ts';
import { queueList } from '#node/admin/cli/mail-commands.ts';
import { queueRow } from '#node/admin/features/mail/queue/queued-messages.ts';
import { printedBy } from './printed-by.ts';

const pageOf = (row: object, silent: string[] = []): object => ({
  rows: [{ ...row, gateway: '' }],
  next: null,
  total: 1,
  silent,
  partial: [],
});
const HELD = { holdId: 'h', heldAtMs: 1, sender: '', recipients: [], reason: 'held by rule', rule: 'Review' };

it('lists only the recipients that a message still waits for', async () => {
  const recipients = (['delivered', 'waiting', 'failed'] as const).map((state) => ({
    address: `${state}@a.example`,
    state,
    answer: '',
  }));
  const row = queueRow({
    queueId: 'q',
    spoolId: 's',
    sender: null,
    recipients,
    queuedAtMs: 1,
    attempts: 1,
    nextAtMs: 2,
    held: false,
    lastAnswer: '450',
  });
  const responses = {
    'queue.list': [row],
    'queue.queuedEverywhere': pageOf(row),
    'status.overview': { status: { line: { waits: [] } } },
  };
  for (const options of [{}, { 'all-gateways': true }]) {
    const { text } = await printedBy(queueList, responses, options);
    assert.deepEqual(text.match(/\S+@\S+/g), ['waiting@a.example']);
  }
});

it('names the rule that has quarantined a message', async () => {
  const { text } = await printedBy(queueHeld, { 'queue.heldEverywhere': pageOf(HELD) });
  assert.match(text, /held by rule \(Review\)/);
});

it('does not call the messages of a failed gateway missing', async () => {
  const { text } = await printedBy(queueHeld, { 'queue.heldEverywhere': pageOf(HELD, ['gw-1']) });
  assert.match(text, /gw-1 does not answer: .* once another gateway has taken them over/);
});
