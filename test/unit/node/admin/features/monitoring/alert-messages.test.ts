/** The texts of alert emails. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  createTestMessage,
  formatAlertBody,
  formatSubject,
  toAlertMessage,
} from '#node/admin/features/monitoring/alerts/alert-messages.ts';
import { createAlert } from '#node/admin/server/api/alert-source.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

const sinceMs = Date.UTC(2026, 11, 26, 16, 22, 28);
const local = settingsSchema.parse({ timeZone: 'Europe/Berlin' });
const settings = { ...local, alarms: { ...local.alarms, pageUrl: 'https://admin.example.org/' } };
const raisedMessage = (alert: ReturnType<typeof createAlert>) =>
  toAlertMessage('raised', { alarm: alert, sinceMs, endedAtMs: null }, settings);

it('an alert email has a sentence as its subject, local times and a link', () => {
  const expiring = raisedMessage(
    createAlert('amber', 'authority-ending', { name: 'Mail CA', day: '2027-01-07' }),
  );
  const offline = raisedMessage(createAlert('red', 'offline-limit', { time: '2026-12-27 08:00:00 UTC' }));
  assert.equal(
    formatSubject([expiring]),
    '[Sealgate gateway-1] Warning: The CA Mail CA expires on 7 January 2027',
  );
  assert.equal(
    formatSubject([expiring, offline]),
    '[Sealgate gateway-1] Critical: This gateway works offline until 27 December 2026 at 09:00 CET (and 1 more)',
  );
  assert.deepEqual(formatAlertBody([expiring], settings).slice(1), [
    'Alert authority-ending on gateway-1, since 26 December 2026 at 17:22 CET',
    'https://admin.example.org/certificates/authorities',
    '',
  ]);
  assert.equal(expiring.since, '2026-12-26T16:22:28.000Z');
});

it('says so if the link works only on the gateway', () => {
  const test = createTestMessage('team', local, sinceMs);
  assert.equal(formatSubject([test]), '[Sealgate gateway-1] Test: Alerts reach this channel');
  assert.match(formatAlertBody([test], local).at(-1) ?? '', /only on the gateway.*alarms\.pageUrl/);
});

it('says how to restart a process that hangs', () => {
  const { sentence } = createAlert('red', 'process-down', { name: 'send', detail: 'does not answer' });
  assert.match(sentence, /If it has exited, it is restarted automatically/);
  assert.match(sentence, /If it hangs, run sealgate system restart send /);
});
