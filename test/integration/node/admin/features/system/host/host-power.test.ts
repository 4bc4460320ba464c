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
const cluster = (roles: string) => ({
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
  const idle = async () => 0;
  let real: RealParts;
  let done: string[];
  const level = () => readRunLevel(real.parts.layout)?.level ?? 'running';
  const daemon = {
    trials: async () => ({ trial: null, last: null }),
    power: async ({ action }: { action: string }) => void done.push(`${action} while ${level()}`),
  };
  const host = (more: Partial<PowerDeps> = {}): PowerDeps => ({
    ...real.parts,
    daemon,
    membership: async () => null,
    ...more,
  });
  before(async () => {
    real = await realParts();
  });
  beforeEach(() => {
    done = [];
    writeRunLevel(real.parts.layout, { level: 'running', sinceMs: 0, ...origin });
  });
  after(() => real.stop());

  it('is recorded, and waits for the messages in progress', async () => {
    const counts = [1, 0];
    await changePower(host(), REBOOT, real.asActor('sam', 'new kernel'), async () => counts.shift() ?? 0);
    assert.deepEqual(counts, []);
    assert.deepEqual(done, ['reboot while draining']);
    const event = (await real.parts.ledger.readStream(machineStream(real.parts.settings.node))).at(-1);
    assert.equal(event?.kind, 'HostPowerRequested');
    assert.equal(event?.reason, 'new kernel');
  });

  it('stops draining at the next start, unless an operator has set that level', () => {
    for (const power of ['reboot', undefined] as const) {
      writeRunLevel(real.parts.layout, { level: 'draining', power, sinceMs: Date.now(), ...origin });
      endPowerDrain(real.parts.layout);
      assert.equal(level(), power ? 'running' : 'draining');
    }
  });

  it('leaves a stopped gateway stopped', async () => {
    writeRunLevel(real.parts.layout, { level: 'stopped', sinceMs: 1, ...origin });
    await changePower(host(), { action: 'shutdown', force: false }, real.asActor('sam'), async () => 5);
    assert.deepEqual([done, readRunLevel(real.parts.layout)?.power], [['shutdown while stopped'], undefined]);
  });

  it('is cancelled by resuming, and resumes if systemd refuses', async () => {
    const resume = () =>
      runHostAction(real.parts, { act: 'run-level', level: 'running' }, real.asActor('kim')).then(idle);
    await assert.rejects(changePower(host(), REBOOT, real.asActor('sam'), resume), /changed the run level/);
    const failing = { ...daemon, power: () => Promise.reject(new Error('Access denied')) };
    await assert.rejects(
      changePower(host({ daemon: failing }), REBOOT, real.asActor('sam'), idle),
      /Access denied/,
    );
    assert.deepEqual([done, level()], [[], 'running']);
  });

  it('is neither offered nor accepted without the privileged service', async () => {
    const stopped = { ...daemon, trials: () => Promise.reject(new Error('disconnected')) };
    assert.deepEqual(await readPowerState(host({ daemon: null })), {});
    assert.equal((await readPowerState(host({ daemon: stopped }))).power, 'disabled');
    await assert.rejects(
      changePower(host({ daemon: null }), REBOOT, real.asActor('sam'), idle),
      /Debian package/,
    );
    await assert.rejects(
      changePower(host({ daemon: stopped }), REBOOT, real.asActor('sam'), idle),
      /sealgate-network/,
    );
    assert.equal(level(), 'running');
  });

  it('is cancelled if another member leaves during the drain', async () => {
    const views = [cluster('voter voter voter'), cluster('voter voter voter!')];
    const member = host({ membership: async () => views.shift() ?? 'unknown' });
    await assert.rejects(changePower(member, REBOOT, real.asActor('sam'), idle), /cancelled.*no majority/);
    assert.deepEqual([done, level()], [[], 'running']);
  });

  it('must be forced if the cluster would lose its majority', async () => {
    for (const roles of ['voter voter voter!', 'voter standby', 'voter voter witness!'])
      assert.ok(isNeededForMajority(cluster(roles)), roles);
    for (const roles of ['voter', 'voter voter witness', 'standby voter', 'gateway voter voter voter!'])
      assert.ok(!isNeededForMajority(cluster(roles)), roles);
    const needed = host({ membership: async () => cluster('voter standby') });
    await assert.rejects(changePower(needed, REBOOT, real.asActor('sam'), idle), /no majority/);
    await changePower(needed, { ...REBOOT, force: true }, real.asActor('sam'), idle);
    assert.equal(done.length, 1);
  });
});
