/** The supervisor distinguishes a crash from a planned stop. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import pino from 'pino';
import { isStarting, openDowntimeLog, readDowntimes } from '#node/host/supervisor/downtime-log.ts';
import { dataLayout } from '#node/platform/config/layout.ts';

it('records a crash only if the gateway was running, and knows which processes are starting', (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-downtime-')));
  t.after(() => rmSync(layout.root, { recursive: true }));
  const start = () => openDowntimeLog({ layout, log: pino({ level: 'silent' }) });
  const listStarting = (atMs = Date.now()) =>
    ['send', 'web'].filter((name) => isStarting(readDowntimes(layout)!, name, atMs, 0));
  const first = start();
  assert.deepEqual(listStarting(), ['send', 'web']);
  assert.equal(isStarting(readDowntimes(layout)!, 'send', Date.now(), 120_000), false);
  first.gatewayReady();
  first.processDown('send', { isPlanned: true });
  first.processDown('web', { isPlanned: false });
  assert.deepEqual(listStarting(), ['send']);
  assert.deepEqual(listStarting(Date.now() + 120_000), []);
  start(); // It fails again before it is ready.
  const third = start();
  third.gatewayReady();
  third.gatewayStopping();
  third.processDown('web', { isPlanned: false });
  start().gatewayReady();
  assert.deepEqual(
    readDowntimes(layout)!.map(({ kind, untilMs }) => untilMs !== null && kind),
    ['stop', 'process-stop', 'process-crash', 'crash', 'stop'],
  );
});

it('records a crash if the power loss has truncated its file', (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-downtime-')));
  t.after(() => rmSync(layout.root, { recursive: true }));
  const start = () => openDowntimeLog({ layout, log: pino({ level: 'silent' }) }).gatewayReady();
  for (const bytes of [0, 20]) {
    start();
    truncateSync(layout.downtimeLog, bytes);
    start();
    assert.deepEqual(
      readDowntimes(layout)?.map(({ kind }) => kind),
      ['crash'],
    );
  }
});
