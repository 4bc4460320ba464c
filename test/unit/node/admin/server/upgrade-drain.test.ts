/** How the drain for an upgrade interacts with drains requested by operators, using the real log. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import pino from 'pino';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import {
  type DrainMode,
  UPGRADE_STREAM,
  type UpgradeCommand,
  upgradeDecider,
} from '#domain/cluster/upgrade.ts';
import {
  createDrainStep,
  endOwnDrain,
  gatewayActor,
  type UpgradeDrainDeps,
} from '#node/admin/features/system/upgrade/upgrade-drain.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { readRunLevel, writeRunLevel } from '#node/platform/levels/run-level.ts';
import { GatewaysProjection } from '#projections/gateways.ts';
import { UpgradeProjection } from '#projections/upgrade.ts';
import { recordedCluster } from '#test/unit/node/cluster/membership/recorded-cluster.ts';

const status = {
  status: async () => ({ spool: { waiting: 0 }, queue: { waiting: 0, deferred: 0 }, processes: [] }),
};

/** Sets up an upgrade in which `b` is at the `drain` step. */
async function startDrainStep(t: TestContext, drain: DrainMode) {
  const cluster = await recordedCluster('a', 'b');
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-drain-')));
  t.after(() => cluster.close().then(() => rmSync(layout.root, { recursive: true })));
  const models = { gateways: new GatewaysProjection(), upgrade: new UpgradeProjection() };
  async function updateModels(): Promise<void> {
    Object.assign(models, { gateways: new GatewaysProjection(), upgrade: new UpgradeProjection() });
    for (const event of await cluster.ledger.readStream(CLUSTER_STREAM)) models.gateways.apply(event);
    for (const event of await cluster.ledger.readStream(UPGRADE_STREAM)) models.upgrade.apply(event);
  }
  const deps = {
    layout,
    models,
    feed: { waitForPosition: updateModels },
    settings: { node: 'b' },
    log: pino({ level: 'silent' }),
    ledger: { ...cluster.ledger, head: async () => ({}) },
    peerProxy: { getDrainState: async () => ({ draining: true, left: 0 }) },
  } as unknown as UpgradeDrainDeps;
  const record = (command: UpgradeCommand) =>
    perform(deps, upgradeDecider, UPGRADE_STREAM, command, gatewayActor(deps, 'b'));
  await record({
    type: 'BeginUpgrade',
    version: '2',
    gateways: [{ node: 'b', name: 'b' }],
    patienceMs: 1,
    withoutDrain: false,
    at: 2,
  });
  await record({ type: 'AdvanceUpgrade', revision: 1, way: { drain, byHand: false, from: '1' }, at: 3 });
  return {
    layout,
    changeAsOperator: (command: Parameters<typeof cluster.change>[0]) =>
      cluster.change(command).then(updateModels),
    runDrainStep: () => createDrainStep(deps, status as never, 'b')(drain, models.upgrade.last!),
    cancelUpgrade: () => record({ type: 'CancelUpgrade', at: 4 }),
    /** The departing gateway and the run level, after the gateway has polled. */
    async pollDrainState() {
      await endOwnDrain(deps, 'b');
      return { departing: models.gateways.departure?.node, runLevel: readRunLevel(layout)?.level };
    },
  };
}

it('hands over the messages until the upgrade no longer needs the drain', async (t) => {
  const { runDrainStep, cancelUpgrade, pollDrainState } = await startDrainStep(t, 'hand-over');
  assert.deepEqual(await runDrainStep(), { kind: 'done' });
  assert.deepEqual(await pollDrainState(), { departing: 'b', runLevel: undefined });
  await cancelUpgrade();
  assert.deepEqual(await pollDrainState(), { departing: undefined, runLevel: undefined });
});

it('pauses until the upgrade no longer needs the pause', async (t) => {
  const { runDrainStep, cancelUpgrade, pollDrainState } = await startDrainStep(t, 'pause');
  await runDrainStep();
  assert.deepEqual(await pollDrainState(), { departing: undefined, runLevel: 'draining' });
  await cancelUpgrade();
  assert.deepEqual(await pollDrainState(), { departing: undefined, runLevel: 'running' });
});

it('does not overrule an operator who cancels the drain', async (t) => {
  const { runDrainStep, changeAsOperator } = await startDrainStep(t, 'hand-over');
  await runDrainStep();
  await changeAsOperator({ type: 'CancelDeparture', node: 'b', at: 4 });
  assert.deepEqual(await runDrainStep(), { kind: 'failed', reason: 'an operator has cancelled its drain' });
});

it('does not end a drain or a run level that an operator has set', async (t) => {
  const { layout, changeAsOperator, cancelUpgrade, pollDrainState } = await startDrainStep(t, 'none');
  await changeAsOperator({ type: 'BeginDeparture', node: 'b', aim: 'empty', toPair: false, at: 4 });
  writeRunLevel(layout, { level: 'draining', sinceMs: 1, actor: 'cli', reason: 'disks' });
  await cancelUpgrade();
  assert.deepEqual(await pollDrainState(), { departing: 'b', runLevel: 'draining' });
});
