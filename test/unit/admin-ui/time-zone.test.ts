/** The admin UI shows and reads times in the gateway's time zone. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromWallTime, setTimeZone, toWallTime } from '../../../admin-ui/src/components/time-zone.ts';

it("times are shown and read in the gateway's time zone, also when the clocks change", (t) => {
  t.after(() => setTimeZone('UTC'));
  setTimeZone('Europe/Berlin');
  assert.equal(toWallTime(Date.UTC(2026, 11, 26, 23, 22, 5)), '2026-12-27T00:22:05');
  const toUtc = (text: string) => new Date(fromWallTime(text)).toISOString().slice(0, 16);
  assert.equal(toUtc('2026-12-27'), '2026-12-26T23:00');
  assert.equal(toUtc('2026-07-01T09:30'), '2026-07-01T07:30');
  // The clocks go forward, so 02:30 does not exist.
  assert.equal(toUtc('2026-03-29T02:30'), '2026-03-29T01:30');
  assert.equal(toUtc('2026-03-29T12:00'), '2026-03-29T10:00');
  // The clocks go back, so 02:30 occurs twice.
  assert.equal(toUtc('2026-10-25T02:30'), '2026-10-25T00:30');
  assert.equal(toUtc('2026-10-25T12:00'), '2026-10-25T11:00');
  assert.ok(Number.isNaN(fromWallTime('')));
});
