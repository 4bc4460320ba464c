/** A declared setting records the events that earlier releases wrote and can read. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stampIntervalSetting } from '#domain/admin/audit/checkpoint-stamp.ts';
import { LOG_SETTINGS, previewSetting } from '#domain/admin/settings/log-settings.ts';
import { encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import type { Setting } from '#domain/kernel/setting.ts';
import { mailChecksSetting } from '#domain/mail/dkim/mail-checks.ts';
import { pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import { webmailPolicySetting } from '#domain/partners/webmail/webmail-policy.ts';
import { discoverySetting } from '#domain/pki/discovery/discovery-settings.ts';
import { keyStorageSetting } from '#domain/pki/keys/key-storage-policy.ts';
import { seatLimitSetting } from '#domain/users/seats.ts';

/** Returns the event as the log stores it, after checking that setting the value again records nothing. */
function recordedEvent<Value>(setting: Setting<Value>, value: Value): string {
  const decision = setting.decide({ value, at: 7 }, setting.initialState);
  assert.ok(decision.kind === 'accepted');
  const stored = decision.events.map((event) => encodeEvent(setting, event));
  assert.deepEqual(setting.decide({ value, at: 8 }, foldStream(setting, stored)), {
    kind: 'accepted',
    events: [],
  });
  return stored.map(({ kind, schema, payload }) => `${kind}:${schema} ${Buffer.from(payload)}`).join('\n');
}

describe('a setting in the event log', () => {
  it('stores its value in one field of the event', () => {
    assert.equal(recordedEvent(previewSetting, true), 'QuarantinePreviewSet:1 {"at":7,"enabled":true}');
    assert.equal(recordedEvent(seatLimitSetting, 5), 'SeatLimitChosen:1 {"at":7,"limit":5}');
    assert.equal(
      recordedEvent(stampIntervalSetting, 60),
      'CheckpointStampsChosen:1 {"at":7,"everyMinutes":60}',
    );
    assert.equal(
      recordedEvent(discoverySetting, { enabled: true, only: ['a.example'], except: [] }),
      'DiscoveryConfigured:1 {"at":7,"settings":{"enabled":true,"except":[],"only":["a.example"]}}',
    );
  });

  it("stores its normalised fields as the event's own, if it declares no field", () => {
    assert.equal(
      recordedEvent(mailChecksSetting, { listeners: ['b', 'a', 'b'], seals: false, sealer: null }),
      'MailChecksChosen:1 {"at":7,"listeners":["a","b"],"sealer":null,"seals":false}',
    );
  });

  it('uses the oldest schema version that can represent the value', () => {
    const eventForChange = <Value>(setting: Setting<Value>, fields: Partial<Value>): string =>
      recordedEvent(setting, { ...setting.initialState, ...fields });
    assert.match(eventForChange(keyStorageSetting, { dkim: true }), /^KeyResidenceChosen:1 /);
    assert.match(eventForChange(keyStorageSetting, { openpgp: 'rsa3072' }), /^KeyResidenceChosen:2 /);
    assert.match(
      eventForChange(webmailPolicySetting, { keepDays: 1 }),
      /^WebmailPolicySet:1 (?!.*senderControl)/,
    );
    assert.match(
      eventForChange(webmailPolicySetting, { senderControl: true }),
      /^WebmailPolicySet:2 (?!.*shortPass)/,
    );
    assert.match(
      eventForChange(pdfPolicySetting, { bits: 100, readOnline: false }),
      /^PdfPolicySet:2 (?!.*readOnline)/,
    );
    assert.match(eventForChange(pdfPolicySetting, { readOnline: true }), /^PdfPolicySet:3 /);
    assert.match(eventForChange(pdfPolicySetting, { delivery: 'sms' }), /^PdfPolicySet:4 /);
  });

  it('records nothing for its initial value, and refuses one that does not match its schema', () => {
    for (const setting of LOG_SETTINGS as readonly Setting<unknown>[]) {
      assert.equal(recordedEvent(setting, setting.initialState), '', setting.name);
      const decision = setting.decide({ value: 'text', at: 1 }, setting.initialState);
      assert.deepEqual(decision, { kind: 'refused', refusal: 'malformed' }, setting.name);
    }
  });

  it('has its own name and stream', () => {
    for (const key of ['name', 'stream'] as const)
      assert.equal(new Set(LOG_SETTINGS.map((setting) => setting[key])).size, LOG_SETTINGS.length);
  });
});
