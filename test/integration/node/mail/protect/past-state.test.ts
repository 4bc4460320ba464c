/** Which state of the event log counts as that of a message's acceptance. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { pastStates } from '#node/mail/protect/requests/past-state.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import { ReadModels } from '#projections/read-models.ts';

const ACCEPTED_MS = Date.parse('2026-03-14T09:00:00Z');
const folder = mkdtempSync(join(tmpdir(), 'sealgate-past-state-'));
after(() => rmSync(folder, { recursive: true, force: true }));

/** How many of the changes, given in minutes since acceptance, are applied an hour later. Null if that is unknown. */
async function changesApplied(minutes: number[], slackMinutes = 0): Promise<number | null> {
  const events = minutes.map((minute, index) => ({
    stream: 'something',
    kind: 'SomethingChanged',
    position: BigInt(index + 1),
    atMs: ACCEPTED_MS + minute * MINUTE_MS,
  }));
  const models = new ReadModels();
  for (const event of events) models.apply(event);
  const stateAt = pastStates({
    models,
    layout: layoutOf(folder),
    nowMs: () => ACCEPTED_MS + 60 * MINUTE_MS,
    clock: { doubt: () => null, slackMs: () => slackMinutes * MINUTE_MS },
    ledger: {
      head: async () => ({ position: models.position }),
      read: async (from, limit) => events.filter(({ position }) => position >= from).slice(0, limit),
    },
    validate: {},
    directoryFor: () => ({}),
  });
  const state = await stateAt(ACCEPTED_MS, true);
  return state && Number(state.models.position);
}

it('applies the changes before acceptance', async () => {
  assert.equal(await changesApplied([-30, -1]), 2);
  assert.equal(await changesApplied([-30, -1, 1, 30]), 2);
  assert.equal(await changesApplied([-1, -30, 30, 1]), 2);
});

it('tolerates clocks that differ by less than the distance to the nearest change', async () => {
  assert.equal(await changesApplied([-30, 30], 10), 1);
});

it('gives up if the clocks differ by more than that', async () => {
  assert.equal(await changesApplied([-30, -5], 10), null);
  assert.equal(await changesApplied([-30, 5], 10), null);
});

it('allows for an error in the measured difference', async () => {
  assert.equal(await changesApplied([-30, -10.05], 10), null);
  assert.equal(await changesApplied([-30, 10.05], 10), null);
});

it('gives up on a change that a wrong clock has dated', async () => {
  assert.equal(await changesApplied([-30, 20, -1]), null);
  assert.equal(await changesApplied([-30, 240]), null);
});
