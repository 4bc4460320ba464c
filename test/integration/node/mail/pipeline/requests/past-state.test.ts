/** Which state of the event log counts as that of a message's acceptance. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { createPastStateLoader } from '#node/mail/pipeline/requests/past-state.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { ReadModels } from '#projections/read-models.ts';

const ACCEPTED_MS = Date.parse('2026-03-14T09:00:00Z');
const folder = mkdtempSync(join(tmpdir(), 'sealgate-past-state-'));
after(() => rmSync(folder, { recursive: true, force: true }));

/** How many of the changes, given in minutes since acceptance, are applied an hour later. Null if that is unknown. */
async function countAppliedChanges(
  minutes: number[],
  slackMinutes = 0,
  { logHead = undefined, quorumHead = null, isAdopted = true } = {},
): Promise<number | null> {
  const events = minutes.map((minute, index) => ({
    stream: 'something',
    kind: 'SomethingChanged',
    position: BigInt(index + 1),
    hash: Buffer.alloc(32, index + 1),
    atMs: ACCEPTED_MS + minute * MINUTE_MS,
  }));
  const models = new ReadModels();
  for (const event of events) models.apply(event);
  const stateAt = createPastStateLoader({
    models,
    layout: dataLayout(folder),
    nowMs: () => ACCEPTED_MS + 60 * MINUTE_MS,
    clock: { uncertainty: () => null, slackMs: () => slackMinutes * MINUTE_MS },
    ledger: {
      async head(level) {
        if (level === 'quorum' && quorumHead instanceof Error) throw quorumHead;
        return { position: level === 'quorum' ? quorumHead : models.position };
      },
      status: async () => ({ localHead: models.position, writable: quorumHead !== null }),
      read: async (from, limit) => events.filter(({ position }) => position >= from).slice(0, limit),
    },
    validate: {},
    createDirectory: () => ({}),
  });
  const state = await stateAt(ACCEPTED_MS, isAdopted, logHead);
  return state && Number(state.models.position);
}

it('applies the changes before acceptance', async () => {
  assert.equal(await countAppliedChanges([-30, -1]), 2);
  assert.equal(await countAppliedChanges([-30, -1, 1, 30]), 2);
  assert.equal(await countAppliedChanges([-1, -30, 30, 1]), 2);
});

it('tolerates clocks that differ by less than the distance to the nearest change', async () => {
  assert.equal(await countAppliedChanges([-30, 30], 10), 1);
});

it('gives up if the clocks differ by more than the distance to the nearest change', async () => {
  assert.equal(await countAppliedChanges([-30, -5], 10), null);
  assert.equal(await countAppliedChanges([-30, 5], 10), null);
});

it('allows for an error in the measured difference', async () => {
  assert.equal(await countAppliedChanges([-30, -10.05], 10), null);
  assert.equal(await countAppliedChanges([-30, 10.05], 10), null);
});

it('gives up if a change is dated out of order or in the future', async () => {
  assert.equal(await countAppliedChanges([-30, 20, -1]), null);
  assert.equal(await countAppliedChanges([-30, 240]), null);
});

const headAt = (position: number) => ({ position: String(position), hash: `0${position}`.repeat(8) });

it('uses the log position recorded with the message, whatever the clocks say', async () => {
  assert.equal(await countAppliedChanges([-30, -0.5], 0, { logHead: headAt(1) }), 1);
  assert.equal(await countAppliedChanges([-30, -5], 10, { logHead: headAt(1) }), 1);
  assert.equal(await countAppliedChanges([-30, 0.2, 0.5], 0, { logHead: headAt(2) }), 2);
  assert.equal(await countAppliedChanges([-30, 240], 0, { logHead: headAt(2) }), 2);
});

it('gives up if the accepting gateway may have caught up with a state that has since changed', async () => {
  assert.equal(await countAppliedChanges([-30, -1, 5], 0, { logHead: headAt(1) }), null);
});

it('gives up if the accepting gateway had events that are not in this log', async () => {
  assert.equal(await countAppliedChanges([-30], 0, { logHead: headAt(2) }), null);
  assert.equal(await countAppliedChanges([-30], 0, { logHead: headAt(2), quorumHead: 1n }), null);
  assert.equal(
    await countAppliedChanges([-30, -1], 0, { logHead: { ...headAt(2), hash: 'f'.repeat(16) } }),
    null,
  );
});

it('waits for events that the majority may have', async () => {
  for (const quorumHead of [2n, new Error('timeout')])
    await assert.rejects(countAppliedChanges([-30], 0, { logHead: headAt(2), quorumHead }), {
      code: 'unavailable',
    });
});

it('uses the time of acceptance for its own message if the log was restored from an older backup', async () => {
  assert.equal(await countAppliedChanges([-30, 5], 0, { logHead: headAt(3), isAdopted: false }), 1);
});
