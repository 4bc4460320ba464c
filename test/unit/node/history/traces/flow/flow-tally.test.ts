/** Mail flow statistics, counted from journals and summed across gateways. */

import assert from 'node:assert/strict';
import { appendFileSync, copyFileSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import pino from 'pino';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { createFlowQuery } from '#node/history/traces/flow/flow-steps.ts';
import { openFlowTally } from '#node/history/traces/flow/flow-tally.ts';
import { createClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { traceQuerySchema, traceResponseSchema } from '#node/history/traces/queries/trace-query.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const NOW = Date.now();

function setUp(t: TestContext) {
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-flow-')));
  mkdirSync(layout.trace, { recursive: true });
  const file = (journal: string): string => join(layout.trace, `${journal}.jsonl`);
  const tallies: { close(): Promise<void> }[] = [];
  t.after(async () => {
    for (const tally of tallies) await tally.close();
    rmSync(layout.root, { recursive: true });
  });
  return {
    file,
    write: (journal: string, record: object) =>
      appendFileSync(file(journal), `${JSON.stringify({ atMs: NOW, ...record })}\n`),
    open() {
      const tally = openFlowTally(layout, pino({ level: 'silent' }), (address) =>
        address.endsWith('@example.org'),
      );
      tallies.push(tally);
      return tally;
    },
  };
}

const recipientRecord = (recipient: string, protection: string) => ({
  recipient,
  end: 'delivered',
  copies: [{ deliverTo: recipient, protection }],
});

it('counts each recipient by how the message was sent or received', async (t) => {
  const { write, open, file } = setUp(t);
  const quarantined = { recipient: 'd@x.example', end: 'hold', copies: [] };
  const recipients = [
    recipientRecord('b@x.example', 'smime signed and encrypted'),
    recipientRecord('c@example.org', 'clear'),
    quarantined,
  ];
  write('protect', { event: 'decided', zone: 'inside', verdict: NO_PROTECTION, recipients });
  appendFileSync(file('protect'), '{"atMs":1,"event":"dec\n');
  const incoming = {
    event: 'decided',
    zone: 'outside',
    recipients: [recipientRecord('a@example.org', 'clear')],
  };
  write('protect', {
    ...incoming,
    verdict: { ...NO_PROTECTION, layers: [{ kind: 'encrypted', technology: 'openpgp' }] },
  });
  write('protect', {
    ...incoming,
    verdict: { ...NO_PROTECTION, layers: [{ kind: 'signed' }], signature: 'not-verified' },
  });
  write('send', { event: 'delivered', traceId: newSpoolId('gw', 1, NOW - 3_000), reply: '250 ok' });
  const { totals, transit } = await open().totals();
  assert.deepEqual(totals, {
    'decided outgoing smime passed': 1,
    'decided internal clear passed': 1,
    'decided outgoing none held': 1,
    'decided incoming openpgp passed': 1,
    'decided incoming clear passed': 1,
    'sent delivered': 1,
  });
  assert.equal(transit.sumMs, 3_000);
  assert.equal(transit.within[2.5], undefined);
  assert.equal(transit.within[5], 1);
});

it('counts nothing twice after a restart, a rotation, or a move of the files', async (t) => {
  const { write, open, file } = setUp(t);
  write('receive', { event: 'refused', atMs: NOW - 2 });
  await open().close();
  write('receive', { event: 'refused', atMs: NOW - 1 });
  renameSync(file('receive'), file('receive.1'));
  write('receive', { event: 'refused' });
  await open().close();
  copyFileSync(file('receive'), file('copy'));
  renameSync(file('copy'), file('receive'));
  write('receive', { event: 'refused', atMs: NOW + 1 });
  assert.deepEqual((await open().totals()).totals, { refused: 4 });
});

it('sums the gateways per interval, and names one that does not respond', async (t) => {
  const { write, open } = setUp(t);
  for (const hours of [0, 2, 2, 30])
    write('receive', { event: 'received', zone: 'inside', atMs: NOW - hours * HOUR_MS });
  const tally = open();
  for (const ageMs of [5, 9, 2]) tally.recordQueueAge(NOW, ageMs);
  const query = createFlowQuery('24h', NOW, 0);
  // In the form in which they are sent between gateways.
  const flow = await tally.steps(traceQuerySchema.parse(query) as typeof query);
  const { sources } = traceResponseSchema.parse(
    JSON.parse(JSON.stringify({ sources: [{ of: null, flow }] })),
  );
  const responses = ['a', 'b', 'c'].map((name) => ({
    node: name,
    name,
    sources: name === 'c' ? null : sources,
  }));
  const { rows, silent } = await createClusterTraces(async () => responses).flow(query);
  assert.deepEqual(silent, ['c']);
  assert.deepEqual(
    rows.map(({ fromInside }) => fromInside),
    [...Array(21).fill(0), 4, 0, 2],
  );
  assert.deepEqual(
    rows.slice(-2).map(({ queueAgeMs }) => queueAgeMs),
    [null, 9],
  );
});

it("starts days at the viewer's local midnight", () => {
  const { firstHour } = createFlowQuery('30d', Date.parse('2026-03-30T22:30Z'), 120);
  assert.equal(new Date(firstHour * HOUR_MS).toISOString(), '2026-03-01T22:00:00.000Z');
});
