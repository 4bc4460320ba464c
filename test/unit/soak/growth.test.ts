/** The soak test's verdict distinguishes a leak from warm-up, peaks and intentional retention. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Unit } from '#test/manual/soak/gauges.ts';
import { growthIn, isTooMuch } from '#test/manual/soak/growth.ts';

function failsGrowthCheck(subject: string, unit: Unit, valueAt: (messages: number) => number): boolean {
  const samples = Array.from({ length: 60 }, (_, n) => n * 1000).map((messages) => ({
    mails: messages,
    changes: 0,
    gauges: [{ of: subject, unit, value: valueAt(messages) }],
  }));
  return growthIn(samples).some(isTooMuch);
}

it('fails if messages leak a hundred bytes each, or an occasional descriptor', () => {
  assert.equal(
    failsGrowthCheck('receive', 'heap MB', (messages) => 20 + messages * 0.0001),
    true,
  );
  assert.equal(
    failsGrowthCheck('send', 'descriptors', (messages) => 30 + messages / 1000),
    true,
  );
});

it('passes a cache that fills early, and peaks', () => {
  assert.equal(
    failsGrowthCheck('send', 'heap MB', (messages) => Math.min(messages / 100, 100)),
    false,
  );
  assert.equal(
    failsGrowthCheck('send', 'heap MB', (messages) => (messages > 40_000 && messages % 2000 === 0 ? 90 : 20)),
    false,
  );
});

it('allows `send` to remember delivered messages, and nothing more', () => {
  const failsAt = (bytes: number): boolean =>
    failsGrowthCheck('send', 'heap MB', (messages) => 20 + (messages * bytes) / 1e6);
  assert.equal(failsAt(250), false);
  assert.equal(failsAt(500), true);
});

it('allows limited disk growth per message in `trace/`, but not in `spool/hold/`', () => {
  assert.equal(
    failsGrowthCheck('trace/', 'disk MB', (messages) => messages * 0.001),
    false,
  );
  assert.equal(
    failsGrowthCheck('trace/', 'disk MB', (messages) => messages * 0.01),
    true,
  );
  assert.equal(
    failsGrowthCheck('spool/hold/', 'disk MB', (messages) => messages * 0.001),
    true,
  );
});
