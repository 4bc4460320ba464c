/** The daily quarantine digest: when it is due, and that only one of several gateways sends it. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  isDigestDue,
  type QuarantineDigestState,
  quarantineDigestDecider,
} from '#domain/mail/quarantine/quarantine-digest.ts';

const settings = { time: '08:00', zone: 'Europe/Berlin', to: ['olga@example.org'] };
const configuredAt = (time: string): QuarantineDigestState => {
  const setAt = { day: '2026-12-20', time };
  const decision = quarantineDigestDecider.decide(
    { type: 'SetQuarantineDigest', settings, setAt, at: 1 },
    quarantineDigestDecider.initialState,
  );
  assert.equal(decision.kind, 'accepted');
  return (decision.kind === 'accepted' ? decision.events : []).reduce(
    quarantineDigestDecider.evolve,
    quarantineDigestDecider.initialState,
  );
};

describe('the daily quarantine digest', () => {
  it('is off until it is configured', () => {
    assert.equal(
      isDigestDue(quarantineDigestDecider.initialState, { day: '2026-12-21', time: '23:59' }),
      false,
    );
  });

  it('is due from its configured time, on the same day if it was configured earlier', () => {
    assert.equal(isDigestDue(configuredAt('07:00'), { day: '2026-12-20', time: '07:59' }), false);
    assert.equal(isDigestDue(configuredAt('07:00'), { day: '2026-12-20', time: '08:00' }), true);
    assert.equal(isDigestDue(configuredAt('15:00'), { day: '2026-12-20', time: '15:01' }), false);
    assert.equal(isDigestDue(configuredAt('15:00'), { day: '2026-12-21', time: '08:00' }), true);
  });

  it('is recorded once a day, even if a second gateway tries', () => {
    const command = { type: 'RecordDigestSent', day: '2026-12-20', mails: 3, at: 2 } as const;
    const first = quarantineDigestDecider.decide(command, configuredAt('07:00'));
    assert.equal(first.kind === 'accepted' && first.events.length, 1);
    const after = (first.kind === 'accepted' ? first.events : []).reduce(
      quarantineDigestDecider.evolve,
      configuredAt('07:00'),
    );
    const second = quarantineDigestDecider.decide(command, after);
    assert.equal(second.kind === 'accepted' && second.events.length, 0);
  });

  it('rejects an invalid time and an empty address list', () => {
    for (const wrong of [
      { ...settings, time: '24:00' },
      { ...settings, to: [] },
    ]) {
      const setAt = { day: '2026-12-20', time: '07:00' };
      const command = { type: 'SetQuarantineDigest', settings: wrong, setAt, at: 1 } as const;
      assert.equal(
        quarantineDigestDecider.decide(command, quarantineDigestDecider.initialState).kind,
        'refused',
      );
    }
  });
});
