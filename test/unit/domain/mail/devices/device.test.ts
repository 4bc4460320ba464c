/** Authenticated devices: rotating passwords and certificates without a gap, and the allowed senders. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Device,
  type DeviceCommand,
  type DeviceSettings,
  deviceDecider,
  deviceSettingsSchema,
} from '#domain/mail/devices/device.ts';

const { initialState, decide, evolve } = deviceDecider;
const at = 1_000;
const key = `${'A'.repeat(43)}=`;
const verifier = (salt: string): string => `SCRAM-SHA-256$10000:${salt.padEnd(22, 'A')}==$${key}:${key}`;
const settings = deviceSettingsSchema.parse({ senders: ['scan@ours.example'] });
const add: DeviceCommand = { type: 'AddDevice', name: 'scanner-3', settings, at };
const setPassword = (salt: string, oldUntilMs: number | null = null): DeviceCommand => ({
  type: 'SetDevicePassword',
  verifier: verifier(salt),
  oldUntilMs,
  at,
});

function stateAfter(...commands: readonly DeviceCommand[]): Device {
  let state = initialState;
  for (const command of commands) {
    const decision = decide(command, state);
    assert.ok(decision.kind === 'accepted', JSON.stringify([command, decision]));
    for (const event of decision.events) state = evolve(state, event);
  }
  return state;
}
/** The refusal, or the number of events that the command records. */
const outcome = (command: DeviceCommand, state: Device): string => {
  const decision = decide(command, state);
  return decision.kind === 'refused' ? decision.refusal : `events: ${decision.events.length}`;
};
const getPasswords = (device: Device): unknown =>
  device.status === 'active'
    ? device.passwords.map((password) => ({ verifier: password.verifier, untilMs: password.untilMs }))
    : null;

describe('the password of a device', () => {
  it('expires immediately when it is changed, or stays valid alongside the new one until a given time', () => {
    assert.deepEqual(getPasswords(stateAfter(add, setPassword('a'), setPassword('b'))), [
      { verifier: verifier('b'), untilMs: null },
    ]);
    assert.deepEqual(getPasswords(stateAfter(add, setPassword('a'), setPassword('b', 9_000))), [
      { verifier: verifier('b'), untilMs: null },
      { verifier: verifier('a'), untilMs: 9_000 },
    ]);
    assert.equal(outcome(setPassword('b', 500), stateAfter(add, setPassword('a'))), 'no-such-time');
  });

  it('is refused in plain text, so that only its verifier reaches the event log', () => {
    const plainText: DeviceCommand = {
      type: 'SetDevicePassword',
      verifier: 'kq7m-2xhd',
      oldUntilMs: null,
      at,
    };
    assert.equal(outcome(plainText, stateAfter(add)), 'malformed');
  });
});

describe("a relay's host name", () => {
  it('cannot be one that all customers of a cloud share', () => {
    const trust = (name: string): DeviceCommand => ({
      type: 'TrustDeviceCertificate',
      certificate: { by: 'name', name, authority: 'public' },
      at,
    });
    const relay = stateAfter(add);
    for (const name of [
      'mail.protection.outlook.com',
      'Contoso-org.mail.protection.Outlook.com',
      'smtp.google.com',
    ])
      assert.equal(outcome(trust(name), relay), 'shared-name');
    for (const name of ['mail.ours.example', 'myoutlook.com'])
      assert.equal(outcome(trust(name), relay), 'events: 1');
  });
});

describe('a device', () => {
  it('needs a valid, unused name, valid senders, and an IP address if it authenticates by address', () => {
    const addCommand = (name: string, change: Partial<DeviceSettings>): DeviceCommand => ({
      type: 'AddDevice',
      name,
      settings: { ...settings, ...change },
      at,
    });
    assert.equal(outcome(addCommand('Scanner 3', {}), initialState), 'malformed-name');
    assert.equal(outcome(addCommand('scanner', { senders: [] }), initialState), 'malformed');
    for (const sender of ['not an address', 'scanner', 'scan@'])
      assert.equal(outcome(addCommand('scanner', { senders: [sender] }), initialState), 'malformed', sender);
    assert.equal(outcome(addCommand('relay', { byAddress: true }), initialState), 'malformed');
    assert.equal(
      outcome(addCommand('relay', { byAddress: true, peers: ['10.0.0.9'] }), initialState),
      'events: 1',
    );
    assert.equal(outcome(add, stateAfter(add)), 'already-exists');
  });

  it('accepts a certificate fingerprint in the usual notations, once', () => {
    const withColons = 'AB:'.repeat(31).concat('AB');
    const trust: DeviceCommand = {
      type: 'TrustDeviceCertificate',
      certificate: { by: 'fingerprint', sha256: withColons },
      at,
    };
    const device = stateAfter(add, trust);
    assert.ok(device.status === 'active');
    assert.deepEqual(device.certificates, [{ by: 'fingerprint', sha256: 'ab'.repeat(32) }]);
    assert.equal(outcome(trust, device), 'events: 0');
  });

  it('refuses a certificate name from an unknown CA', () => {
    const unknownCa: DeviceCommand = {
      type: 'TrustDeviceCertificate',
      certificate: { by: 'name', name: 'relay.example', authority: 'somebody' },
      at,
    };
    assert.equal(outcome(unknownCa, stateAfter(add)), 'malformed');
  });
});
