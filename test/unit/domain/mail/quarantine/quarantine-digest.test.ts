/** The daily quarantine digest: when it is due, and that only one of several gateways sends it. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  isDigestDue,
  type QuarantineDigestState,
  quarantineDigestDecider,
} from '#domain/mail/quarantine/quarantine-digest.ts';

const settings = { time: '08:00', zone: 'Europe/Berlin', to: ['olga@example.org'] };
const { decide, evolve, initialState } = quarantineDigestDecider;

function configuredAt(time: string): QuarantineDigestState {
  const setAt = { day: '2026-12-20', time };
  const decision = decide({ type: 'SetQuarantineDigest', settings, setAt, at: 1 }, initialState);
  assert.ok(decision.kind === 'accepted');
  return decision.events.reduce(evolve, initialState);
}

describe('the daily quarantine digest', () => {
  it('is off until it is configured', () => {
    assert.equal(isDigestDue(initialState, { day: '2026-12-21', time: '23:59' }), false);
  });

  it('is first due on the day of its configuration only if its time has not passed yet', () => {
    assert.equal(isDigestDue(configuredAt('07:00'), { day: '2026-12-20', time: '07:59' }), false);
    assert.equal(isDigestDue(configuredAt('07:00'), { day: '2026-12-20', time: '08:00' }), true);
    assert.equal(isDigestDue(configuredAt('15:00'), { day: '2026-12-20', time: '15:01' }), false);
    assert.equal(isDigestDue(configuredAt('15:00'), { day: '2026-12-21', time: '08:00' }), true);
  });

  it('is recorded once a day, even if a second gateway tries', () => {
    const command = { type: 'RecordDigestSent', day: '2026-12-20', mails: 3, at: 2 } as const;
    const first = decide(command, configuredAt('07:00'));
    assert.ok(first.kind === 'accepted');
    assert.equal(first.events.length, 1);
    const afterSending = first.events.reduce(evolve, configuredAt('07:00'));
    assert.deepEqual(decide(command, afterSending), { kind: 'accepted', events: [] });
  });

  it('rejects an invalid time and an empty address list', () => {
    for (const invalid of [
      { ...settings, time: '24:00' },
      { ...settings, to: [] },
    ]) {
      const setAt = { day: '2026-12-20', time: '07:00' };
      const command = { type: 'SetQuarantineDigest', settings: invalid, setAt, at: 1 } as const;
      assert.equal(decide(command, initialState).kind, 'refused');
    }
  });
});
