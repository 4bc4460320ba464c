/** What the queue and quarantine listings say about a message. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toQueuedRow } from '#node/admin/features/mail/queue/queued-messages.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';

const buildPage = (row: object, unresponsiveGateways: string[] = []): object => ({
  rows: [{ ...row, gateway: '' }],
  next: null,
  total: 1,
  silent: unresponsiveGateways,
  partial: [],
  otherGateways: [],
});
const QUARANTINED = {
  holdId: 'h',
  heldAtMs: 1,
  sender: '',
  recipients: [],
  reason: 'held by rule',
  rule: 'Review',
};

it('lists only the recipients that a message still waits for', async () => {
  const recipients = (['delivered', 'waiting', 'failed'] as const).map((state) => ({
    address: `${state}@a.example`,
    state,
    answer: '',
  }));
  const row = toQueuedRow({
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
  const responses: Record<string, unknown> = {
    'queue.list': [row],
    'queue.queuedEverywhere': buildPage(row),
    'status.overview': { status: { line: { waits: [] } } },
  };
  for (const options of [[], ['--all-gateways']]) {
    const { text } = await runWith((procedure) => responses[procedure], 'queue', ...options);
    assert.deepEqual(text.match(/\S+@\S+/g), ['waiting@a.example']);
  }
});

it('names the rule that has quarantined a message', async () => {
  const { text } = await runWith(() => buildPage(QUARANTINED), 'quarantine');
  assert.match(text, /quarantined by a rule \(Review\)/);
});

it("explains that an unresponsive gateway's messages are listed only after a takeover", async () => {
  const { text } = await runWith(() => buildPage(QUARANTINED, ['gw-1']), 'quarantine', '--all-gateways');
  assert.match(text, /gw-1 is not responding: .* only after another gateway has taken them over/);
});

it("says on standard error how many matching messages the other gateways have, and lists only this one's", async (t) => {
  const error = t.mock.method(console, 'error', () => {});
  const otherGateways = [
    { name: 'gw-2', total: 11, unread: 0 },
    { name: 'gw-4', total: 0, unread: 0 },
  ];
  const respond = (_: string, { isHereOnly, sender }: { isHereOnly: boolean; sender: string }) => {
    assert.equal(sender, 'a@b.example');
    const emptyPage = { ...buildPage({}), rows: [], domains: [] };
    return isHereOnly ? emptyPage : { ...buildPage(QUARANTINED, ['gw-3']), otherGateways };
  };
  for (const args of [['quarantine'], ['queue'], ['queue', '--by-domain']]) {
    error.mock.resetCalls();
    const { text, isOk } = await runWith(respond, ...args, '--from', 'a@b.example');
    assert.equal(text.split('\n').length, 1);
    assert.equal(isOk, true);
    const notes = error.mock.calls.map((call) => call.arguments[0]).join('\n');
    assert.match(
      notes,
      /^! {2}gw-2 has 11 more messages; add --all-gateways .*\n! {2}gw-3 is not responding.*$/,
    );
  }
});
