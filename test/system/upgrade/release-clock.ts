/**
 * Released data contains certificates, queue lifetimes and retention periods that expire. So the gateways that open it run
 * on a clock that libfaketime sets back to shortly after the data was written, whatever today's date is.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { shiftedClock } from '#test/support/shifted-clock.ts';

/** Over an hour after each fixture was written, so that deferred mail is due. Never in the future: etcd uses the real clock. */
const OPENED_AT = {
  'format-1': '2026-11-24T00:00:00Z',
  '33c3f97': '2026-12-19T00:00:00Z',
  faa2ebf: '2026-12-27T00:00:00Z',
  '8021e53': '2026-12-31T04:00:00Z',
  c43056c: '2027-01-04T07:30:00Z',
};
const TOLERANCE_S = 600;

/** Environment variables that put a process and its children on that clock. Throws if libfaketime is not installed. */
export function releaseClock(release: keyof typeof OPENED_AT): Record<string, string> {
  const wantedS = Date.parse(OPENED_AT[release]) / 1000;
  const realS = Math.floor(Date.now() / 1000) - Number(process.env.FAKETIME ?? 0); // The test may run on a shifted clock, too.
  const variables = shiftedClock(wantedS - realS);
  const seenS = Number(execFileSync('date', ['+%s'], { env: { ...process.env, ...variables } }));
  assert.ok(Math.abs(seenS - wantedS) < TOLERANCE_S, 'the clock was not set back: install libfaketime');
  return variables;
}
