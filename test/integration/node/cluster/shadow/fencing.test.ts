/**
 * Claims and fencing under partitions, pauses and restarts, one simulation per seed: no gateway starts to deliver a
 * copied message that another has adopted, and none is lost. `SEALGATE_SEED=n` reruns one simulation, and
 * `SEALGATE_SEEDS=n` runs more.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Controls, Outcome } from './fencing-world.ts';

const PROGRAM = fileURLToPath(new URL('./fencing-worlds.ts', import.meta.url));
const { SEALGATE_SEED, SEALGATE_SEEDS = '100' } = process.env;
const [firstSeed, lastSeed] = SEALGATE_SEED ? [SEALGATE_SEED, SEALGATE_SEED] : ['1', SEALGATE_SEEDS];
const CONTROL_SEEDS = '60';

async function runSimulations(
  from: string,
  to: string,
  controls?: Controls,
): Promise<(Outcome & { seed: number })[]> {
  const args = [PROGRAM, from, to, ...(controls ? [JSON.stringify(controls)] : [])];
  const { stdout } = await promisify(execFile)(process.execPath, args, { maxBuffer: 64 * 1024 * 1024 });
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Outcome & { seed: number });
}

async function findsViolation(controls: Controls): Promise<boolean> {
  return (await runSimulations('1', CONTROL_SEEDS, controls)).some(({ violations }) => violations.length > 0);
}

describe('messages on gateways that are partitioned, paused and restarted', () => {
  it(`are never delivered by their former owner, and never lost (seeds ${firstSeed} to ${lastSeed})`, async () => {
    const outcomes = await runSimulations(firstSeed, lastSeed);
    for (const { seed, violations, lost } of outcomes) {
      assert.deepEqual(violations, [], `SEALGATE_SEED=${seed}`);
      assert.deepEqual(lost, [], `SEALGATE_SEED=${seed}`);
    }
    if (SEALGATE_SEED) return;
    const total = (what: 'accepted' | 'adopted' | 'doubled' | 'promises'): number =>
      outcomes.reduce((sum, outcome) => sum + outcome[what], 0);
    assert.ok(total('accepted') > 10 * outcomes.length, 'too few messages were accepted');
    assert.ok(total('adopted') > 0 && total('promises') > 0, 'the runs lack adoptions or promises');
    assert.ok(
      total('doubled') < total('accepted') / 20,
      `${total('doubled')} of ${total('accepted')} doubled`,
    );
  });

  it('violate the invariant if etcd does not compare the epoch, and the check notices', async () => {
    assert.ok(await findsViolation({ claimsWithoutCompare: true }));
  });

  it('violate the invariant if a gateway ignores a takeover of its spool, and the check notices', async () => {
    assert.ok(await findsViolation({ blindToClaims: true }));
  });
});

describe('messages on a pair without a witness', () => {
  it(`are never lost, and delivered by their former owner only while the two are apart (seeds ${firstSeed} to ${lastSeed})`, async () => {
    const outcomes = await runSimulations(firstSeed, lastSeed, { pair: true });
    for (const { seed, violations, lost } of outcomes) {
      assert.deepEqual(violations, [], `SEALGATE_SEED=${seed}`);
      assert.deepEqual(lost, [], `SEALGATE_SEED=${seed}`);
    }
    if (SEALGATE_SEED) return;
    assert.ok(
      outcomes.filter(({ unclaimed }) => unclaimed > 0).length > outcomes.length / 10,
      'the standby took over too rarely',
    );
  });

  it('violate the invariant if the voter does not ask the standby, and the check notices', async () => {
    assert.ok(await findsViolation({ pair: true, blindToStandby: true }));
  });

  it('are lost if the voter mistakes a message that it gave up for a finished one, and the check notices', async () => {
    const outcomes = await runSimulations('1', CONTROL_SEEDS, { pair: true, forgetsDropped: true });
    assert.ok(outcomes.some(({ lost }) => lost.length > 0));
  });
});
