/**
 * A rolling upgrade of three gateways under load, with the old and new versions running side by side. While any gateway
 * is old, none writes events that it cannot read. Afterwards the old version no longer starts.
 *
 * The old version is simulated: the same program announces, writes and accepts only the log format that 0.1.0 reads
 * (SEALGATE_TEST_READS_FORMAT, node/storage/ledger/log/format-gate.ts). A real older version is not available in a
 * checkout without history.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import { ClusterStage, listViolations } from '#test/support/fault/cluster-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';

const OLD_LOG_FORMAT = '2';
const SEED = 12;
let stage: ClusterStage;

function simulateVersion(version: 'old' | 'new'): void {
  if (version === 'old') process.env.SEALGATE_TEST_READS_FORMAT = OLD_LOG_FORMAT;
  else delete process.env.SEALGATE_TEST_READS_FORMAT;
}

before(async () => {
  simulateVersion('old');
  stage = await ClusterStage.start(SEED, {});
});
after(async () => {
  simulateVersion('new');
  await stage?.remove();
});

/** Writes an event that was introduced in format 3. */
async function writeFormat3Event(on: Gateway, chosenCharactersMin: number): Promise<void> {
  const { policy } = await on.admin.query<{ policy: PdfPolicy }>('pdf.policy');
  await on.admin.mutate('pdf.setPolicy', { policy: { ...policy, chosenCharactersMin }, reason: 'test' });
}

async function upgrade(gateway: Gateway): Promise<void> {
  const beganMs = performance.now();
  stage.endLoadOn(gateway);
  await gateway.stop();
  await stage.waitForRecovery(stage.others(gateway), beganMs);
  await gateway.start();
  await stage.cluster.waitUntilHealthy(gateway);
  const endedMs = performance.now();
  stage.fault('upgraded', { beganMs, endedMs });
  stage.loadOn(gateway);
  await stage.waitForRecovery(stage.gateways, endedMs);
}

it('loses and rejects nothing, and writes no newer format until the last gateway can read it', async (t) => {
  const [first, second, third] = stage.gateways as [Gateway, Gateway, Gateway];
  simulateVersion('new');
  for (const gateway of [first, second]) {
    await upgrade(gateway);
    await assert.rejects(
      writeFormat3Event(first, 20),
      /gw-3 \(.*cannot read this change \(event log format 3\): upgrade all gateways/,
    );
    const { progress } = await stage.cluster.status(gateway);
    assert.ok(
      progress.some((step) => step.startsWith('gw-3')),
      progress.join('\n'),
    );
  }
  await upgrade(third);
  await stage.cluster.waitForStatus(
    first,
    ({ progress }) => !progress.some((step) => step.includes('upgraded')),
  );
  await writeFormat3Event(first, 21);
  const result = await stage.end(1);
  t.diagnostic(JSON.stringify(result));
  assert.deepEqual(listViolations(result), []);
  assert.ok(result.accepted > 30);
  assert.ok(result.changes > 30);
});

it('prevents a downgrade to a version that cannot read the log', async () => {
  const third = stage.gateways[2]!;
  await third.stop();
  simulateVersion('old');
  const neverReady = assert.rejects(third.start(), /exited during start-up/);
  const hasRefusedFormat = (): boolean =>
    /the log holds events of format 3, this version \(.*\) reads format 2 at most/.test(third.output());
  await stage.wait(hasRefusedFormat, 'the older version does not refuse');
  await stage.cluster.waitForStatus(stage.gateways[0]!, ({ writable }) => writable);
  await third.stop();
  await neverReady;
  simulateVersion('new');
  await third.start();
  await stage.cluster.waitUntilHealthy(third);
});
