/** Reboot and shutdown, with a real event log and a stand-in for the privileged service. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { machineStream } from '#domain/admin/system/machine-events.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import {
  changePower,
  isNeededForMajority,
  type PowerDeps,
  readPowerState,
} from '#node/admin/features/system/host/host-power.ts';
import { runHostAction } from '#node/admin/features/system/host/local-host.ts';
import { endPowerDrain, readRunLevel, writeRunLevel } from '#node/platform/levels/run-level.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

/** The first member is this gateway. A trailing `!` marks one that is down. */
const buildCluster = (roles: string) => ({
  self: '0',
  members: roles.split(' ').map((role, index) => ({
    node: String(index),
    role: role.replace('!', '') as GatewayRole,
    alive: !role.endsWith('!'),
  })),
});

describe('a reboot or shutdown', () => {
  const REBOOT = { action: 'reboot', force: false } as const;
  const origin = { actor: 'operator/sam', reason: 'test' };
  const noMessagesInProgress = async () => 0;
  let gateway: RealParts;
  let powerActions: string[];
  const currentLevel = () => readRunLevel(gateway.parts.layout)?.level ?? 'running';
  const daemon = {
    trials: async () => ({ trial: null, last: null }),
    power: async ({ action }: { action: string }) =>
      void powerActions.push(`${action} while ${currentLevel()}`),
  };
  const createDeps = (overrides: Partial<PowerDeps> = {}): PowerDeps => ({
    ...gateway.parts,
    daemon,
    membership: async () => null,
    ...overrides,
  });
  before(async () => {
    gateway = await realParts();
  });
  beforeEach(() => {
    powerActions = [];
    writeRunLevel(gateway.parts.layout, { level: 'running', sinceMs: 0, ...origin });
  });
  after(() => gateway.stop());

  it('is recorded, and waits for the messages in progress', async () => {
    const counts = [1, 0];
    await changePower(
      createDeps(),
      REBOOT,
      gateway.asActor('sam', 'new kernel'),
      async () => counts.shift() ?? 0,
    );
    assert.deepEqual(counts, []);
    assert.deepEqual(powerActions, ['reboot while draining']);
    const event = (await gateway.parts.ledger.readStream(machineStream(gateway.parts.settings.node))).at(-1);
    assert.equal(event?.kind, 'HostPowerRequested');
    assert.equal(event?.reason, 'new kernel');
  });

  it('stops draining at the next start, unless an operator has set that level', () => {
    for (const power of ['reboot', undefined] as const) {
      writeRunLevel(gateway.parts.layout, { level: 'draining', power, sinceMs: Date.now(), ...origin });
      endPowerDrain(gateway.parts.layout);
      assert.equal(currentLevel(), power ? 'running' : 'draining');
    }
  });

  it('leaves a stopped gateway stopped', async () => {
    writeRunLevel(gateway.parts.layout, { level: 'stopped', sinceMs: 1, ...origin });
    await changePower(
      createDeps(),
      { action: 'shutdown', force: false },
      gateway.asActor('sam'),
      async () => 5,
    );
    assert.deepEqual(powerActions, ['shutdown while stopped']);
    assert.equal(readRunLevel(gateway.parts.layout)?.power, undefined);
  });

  it('is cancelled if an operator changes the run level during the drain', async () => {
    const resume = () =>
      runHostAction(gateway.parts, { act: 'run-level', level: 'running' }, gateway.asActor('kim')).then(
        noMessagesInProgress,
      );
    await assert.rejects(
      changePower(createDeps(), REBOOT, gateway.asActor('sam'), resume),
      /changed the run level/,
    );
    assert.deepEqual(powerActions, []);
    assert.equal(currentLevel(), 'running');
  });

  it('returns the gateway to service if systemd refuses it', async () => {
    const failing = { ...daemon, power: () => Promise.reject(new Error('Access denied')) };
    await assert.rejects(
      changePower(createDeps({ daemon: failing }), REBOOT, gateway.asActor('sam'), noMessagesInProgress),
      /Access denied/,
    );
    assert.deepEqual(powerActions, []);
    assert.equal(currentLevel(), 'running');
  });

  it('is neither offered nor accepted without the privileged service', async () => {
    const stopped = { ...daemon, trials: () => Promise.reject(new Error('disconnected')) };
    assert.deepEqual(await readPowerState(createDeps({ daemon: null })), {});
    assert.equal((await readPowerState(createDeps({ daemon: stopped }))).power, 'disabled');
    await assert.rejects(
      changePower(createDeps({ daemon: null }), REBOOT, gateway.asActor('sam'), noMessagesInProgress),
      /Debian package/,
    );
    await assert.rejects(
      changePower(createDeps({ daemon: stopped }), REBOOT, gateway.asActor('sam'), noMessagesInProgress),
      /sealgate-network/,
    );
    assert.equal(currentLevel(), 'running');
  });

  it('is cancelled if another member leaves during the drain', async () => {
    const views = [buildCluster('voter voter voter'), buildCluster('voter voter voter!')];
    const member = createDeps({ membership: async () => views.shift() ?? 'unknown' });
    await assert.rejects(
      changePower(member, REBOOT, gateway.asActor('sam'), noMessagesInProgress),
      /cancelled.*no majority/,
    );
    assert.deepEqual(powerActions, []);
    assert.equal(currentLevel(), 'running');
  });

  it('must be forced if the cluster would lose its majority', async () => {
    for (const roles of ['voter voter voter!', 'voter standby', 'voter voter witness!'])
      assert.ok(isNeededForMajority(buildCluster(roles)), roles);
    for (const roles of ['voter', 'voter voter witness', 'standby voter', 'gateway voter voter voter!'])
      assert.ok(!isNeededForMajority(buildCluster(roles)), roles);
    const neededForMajority = createDeps({ membership: async () => buildCluster('voter standby') });
    await assert.rejects(
      changePower(neededForMajority, REBOOT, gateway.asActor('sam'), noMessagesInProgress),
      /no majority/,
    );
    await changePower(
      neededForMajority,
      { ...REBOOT, force: true },
      gateway.asActor('sam'),
      noMessagesInProgress,
    );
    assert.equal(powerActions.length, 1);
  });
});
