/** Permission for `send` to deliver a message is short-lived, because the process may stall while the message is taken over. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import pino from 'pino';
import { DeliveryFence } from '#node/cluster/shadow/clients/delivery-fence.ts';
import { createFencePublisher, readBootId } from '#node/cluster/shadow/protocol/fence-file.ts';
import type { Verdict } from '#node/cluster/shadow/protocol/local-protocol.ts';
import { until } from '#test/support/gateway/until.ts';

it('asks again for permission to deliver once the earlier one has expired, while the fence is closed', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-fence-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'fence.json');
  createFencePublisher(path, readBootId()).publish({ openUntilNs: 0n, askUnless: '', graceMs: 60_000 });
  let currentVerdict: Verdict = 'proceed';
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const fence = new DeliveryFence({
    path,
    progress: {
      getVerdicts: async (ids) => ids.map(() => currentVerdict),
      getExtension: async () => null,
    },
    nowNs: () => process.hrtime.bigint(),
    log: pino({ level: 'silent' }),
  });
  const checkVerdict = async (): Promise<string> => {
    fence.verdict('a.1.01');
    fence.tick();
    await setImmediate();
    return fence.verdict('a.1.01');
  };
  assert.equal(await checkVerdict(), 'proceed');
  currentVerdict = 'wait';
  // By then, the earlier permission has expired.
  nowMs += 2100;
  assert.equal(fence.verdict('a.1.01'), 'wait');
  assert.equal(await checkVerdict(), 'wait');
});

it('rewrites the fence file at the next renewal if it was lost', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-fence-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'fence.json');
  const publisher = createFencePublisher(path, readBootId());
  publisher.publish({ openUntilNs: 10n, askUnless: '', graceMs: 60_000 });
  rmSync(path);
  publisher.publish({ openUntilNs: 20n, askUnless: '', graceMs: 60_000 });
  assert.equal(JSON.parse(readFileSync(path, 'utf8')).openUntilNs, '20');
});

it('delivers under a renewed lease without a rewrite of the fence file, and stops when the fence is closed early', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-fence-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'fence.json');
  const publisher = createFencePublisher(path, readBootId());
  const openUntil = (openUntilNs: bigint): void =>
    publisher.publish({ openUntilNs, askUnless: '', graceMs: 60_000 });
  let nowNs = 20n;
  let isAnswering = true;
  openUntil(10n);
  const fileBefore = readFileSync(path, 'utf8');
  const fence = new DeliveryFence({
    path,
    progress: {
      getVerdicts: async () => null,
      getExtension: async () => (isAnswering ? publisher.extension() : null),
    },
    nowNs: () => nowNs,
    log: pino({ level: 'silent' }),
  });
  const waitForVerdict = (verdict: Verdict): Promise<void> =>
    until(
      () => fence.verdict('a.1.01') === verdict,
      20_000,
      () => `not ${verdict}`,
    );
  assert.equal(fence.verdict('a.1.01'), 'wait');
  openUntil(30n);
  await waitForVerdict('proceed');
  assert.equal(readFileSync(path, 'utf8'), fileBefore);
  nowNs = 30n;
  assert.equal(fence.verdict('a.1.01'), 'wait');
  openUntil(50n);
  await waitForVerdict('proceed');
  isAnswering = false;
  openUntil(0n);
  await waitForVerdict('wait');
});
