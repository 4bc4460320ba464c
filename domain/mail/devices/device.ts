/**
 * A device, application or mail server that authenticates to submit internal mail, wherever it connects from.
 *
 * Stream `device/<name>`. It authenticates with a generated password or a TLS certificate. An old and a new credential
 * can be valid at the same time, so that they can be rotated without an outage. The event log stores verifiers, never
 * passwords.
 */

import { z } from 'zod';
import { addressPatternProblems } from '#domain/formats/patterns/address-pattern.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

const SENDERS_MAX = 200;
const PEERS_MAX = 100;
const NOTE_CHARS_MAX = 500;

export const deviceStream = (name: string): string => `device/${name}`;

export interface DevicePassword {
  /** RFC 5803: `SCRAM-SHA-256$<iterations>:<salt>$<stored key>:<server key>`. */
  readonly verifier: string;
  readonly setAt: Instant;
  /** Null if the password is valid until it is replaced. */
  readonly untilMs: number | null;
}

/** `fingerprint`: SHA-256 (hexadecimal) of the certificate or of its public key. `authority`: `public`, or a PEM certificate. */
export type DeviceCertificate =
  | { readonly by: 'fingerprint'; readonly sha256: string }
  | { readonly by: 'name'; readonly name: string; readonly authority: string };

interface DevicePasswordChange {
  readonly verifier: string;
  /** Until when the current password remains valid alongside the new one. Null expires it immediately. */
  readonly oldUntilMs: number | null;
}

export type DeviceCommand = Timed<
  | { type: 'AddDevice'; name: string; settings: DeviceSettings }
  | { type: 'ChangeDevice'; settings: DeviceSettings }
  | ({ type: 'SetDevicePassword' } & DevicePasswordChange)
  | { type: 'DropDevicePasswords' }
  | { type: 'TrustDeviceCertificate'; certificate: DeviceCertificate }
  | { type: 'DistrustDeviceCertificate'; certificate: DeviceCertificate }
  | { type: 'SetDeviceEnabled'; on: boolean }
  | { type: 'RemoveDevice' }
>;

export type DeviceEvent = Timed<
  | { type: 'DeviceSet'; settings: DeviceSettings }
  | ({ type: 'DevicePasswordSet' } & DevicePasswordChange)
  | { type: 'DevicePasswordsDropped' }
  | { type: 'DeviceCertificateTrusted'; certificate: DeviceCertificate }
  | { type: 'DeviceCertificateDistrusted'; certificate: DeviceCertificate }
  | { type: 'DeviceSwitched'; on: boolean }
  | { type: 'DeviceRemoved' }
>;

export type DeviceRefusal =
  'already-exists' | 'unknown' | 'malformed-name' | 'malformed' | 'shared-name' | 'too-many' | 'no-such-time';

export interface KnownDevice {
  /** The device exists and has not been removed. */
  readonly status: 'active';
  readonly settings: DeviceSettings;
  /** At most two, newest first. */
  readonly passwords: readonly DevicePassword[];
  readonly certificates: readonly DeviceCertificate[];
  readonly isOn: boolean;
}

export type Device = { readonly status: 'absent' | 'removed' } | KnownDevice;

/** The name is typed on printer panels and appears in traces. */
const NAME = /^[a-z0-9][a-z0-9._-]{0,39}$/;
const VERIFIER = /^SCRAM-SHA-256\$\d{4,7}:[A-Za-z0-9+/]{16,}={0,2}\$[A-Za-z0-9+/]{43}=:[A-Za-z0-9+/]{43}=$/;
const HOST_NAME = /^[a-z0-9]([a-z0-9._-]{0,251}[a-z0-9])?$/;
/** Cloud providers present one certificate for all their customers, so trusting it would make all of them internal. */
const SHARED_NAME =
  /(?:^|\.)(?:outlook\.com|office365\.us|outlook\.cn|google\.com|gmail\.com|googlemail\.com|amazonses\.com)$/;
const CERTIFICATES_MAX = 20;
const OVERLAP_MS_MAX = 90 * DAY_MS;

export const deviceDecider: Decider<DeviceCommand, DeviceEvent, Device, DeviceRefusal> = {
  initialState: { status: 'absent' },
  schemas: {
    DeviceSet: 1,
    DevicePasswordSet: 1,
    DevicePasswordsDropped: 1,
    DeviceCertificateTrusted: 1,
    DeviceCertificateDistrusted: 1,
    DeviceSwitched: 1,
    DeviceRemoved: 1,
  },

  decide(command, device) {
    const { at } = command;
    if (command.type === 'AddDevice') {
      if (device.status === 'active') return refuse('already-exists');
      if (!NAME.test(command.name)) return refuse('malformed-name');
      return decideSettings(command.settings, null, at);
    }
    if (device.status !== 'active') return refuse('unknown');
    switch (command.type) {
      case 'ChangeDevice':
        return decideSettings(command.settings, device.settings, at);
      case 'SetDevicePassword':
        return decidePassword(command, device);
      case 'DropDevicePasswords':
        return device.passwords.length === 0 ? accept() : accept({ type: 'DevicePasswordsDropped', at });
      case 'TrustDeviceCertificate':
        return decideTrust(command, device);
      case 'DistrustDeviceCertificate': {
        const certificate = normalizeCertificate(command.certificate);
        if (certificate === null || !hasCertificate(device, certificate)) return refuse('unknown');
        return accept({ type: 'DeviceCertificateDistrusted', certificate, at });
      }
      case 'SetDeviceEnabled':
        return command.on === device.isOn ? accept() : accept({ type: 'DeviceSwitched', on: command.on, at });
      case 'RemoveDevice':
        return accept({ type: 'DeviceRemoved', at });
    }
  },

  evolve(device, event) {
    if (event.type === 'DeviceRemoved') return { status: 'removed' };
    if (event.type === 'DeviceSet') {
      const settings = deviceSettingsSchema.parse(event.settings);
      if (device.status === 'active') return { ...device, settings };
      return { status: 'active', settings, passwords: [], certificates: [], isOn: true };
    }
    if (device.status !== 'active') return device;
    switch (event.type) {
      case 'DevicePasswordSet': {
        const { verifier, oldUntilMs, at } = event;
        const [last] = device.passwords;
        const old = last && oldUntilMs !== null ? [{ ...last, untilMs: oldUntilMs }] : [];
        return { ...device, passwords: [{ verifier, setAt: at, untilMs: null }, ...old] };
      }
      case 'DevicePasswordsDropped':
        return { ...device, passwords: [] };
      case 'DeviceCertificateTrusted':
        return { ...device, certificates: [...device.certificates, event.certificate] };
      case 'DeviceCertificateDistrusted':
        return {
          ...device,
          certificates: device.certificates.filter((other) => !isSameCertificate(other, event.certificate)),
        };
      case 'DeviceSwitched':
        return { ...device, isOn: event.on };
    }
  },
};

function decidePassword(
  command: DeviceCommand & { type: 'SetDevicePassword' },
  device: KnownDevice,
): Decision<DeviceEvent, DeviceRefusal> {
  const { verifier, oldUntilMs, at } = command;
  if (!VERIFIER.test(verifier)) return refuse('malformed');
  if (device.passwords[0]?.verifier === verifier) return accept();
  if (oldUntilMs !== null && (oldUntilMs <= at || oldUntilMs > at + OVERLAP_MS_MAX))
    return refuse('no-such-time');
  return accept({ type: 'DevicePasswordSet', verifier, oldUntilMs, at });
}

function decideTrust(
  command: DeviceCommand & { type: 'TrustDeviceCertificate' },
  device: KnownDevice,
): Decision<DeviceEvent, DeviceRefusal> {
  const { at } = command;
  const certificate = normalizeCertificate(command.certificate);
  if (certificate === null) return refuse('malformed');
  if (certificate.by === 'name' && SHARED_NAME.test(certificate.name)) return refuse('shared-name');
  if (hasCertificate(device, certificate)) return accept();
  if (device.certificates.length >= CERTIFICATES_MAX) return refuse('too-many');
  return accept({ type: 'DeviceCertificateTrusted', certificate, at });
}

function decideSettings(
  requested: DeviceSettings,
  current: DeviceSettings | null,
  at: Instant,
): Decision<DeviceEvent, DeviceRefusal> {
  const parsed = deviceSettingsSchema.safeParse(requested);
  // Authentication by address requires at least one address.
  if (!parsed.success || (parsed.data.byAddress && parsed.data.peers.length === 0))
    return refuse('malformed');
  if (JSON.stringify(parsed.data) === JSON.stringify(current)) return accept();
  return accept({ type: 'DeviceSet', settings: parsed.data, at });
}

/** Normalises a certificate for storage. Null if it cannot identify a device. */
function normalizeCertificate(certificate: DeviceCertificate): DeviceCertificate | null {
  if (certificate.by === 'fingerprint') {
    const sha256 = certificate.sha256.replace(/[:\s]/g, '').toLowerCase();
    return /^[0-9a-f]{64}$/.test(sha256) ? { by: 'fingerprint', sha256 } : null;
  }
  const name = certificate.name.toLowerCase();
  const isValidCa =
    certificate.authority === 'public' || certificate.authority.startsWith('-----BEGIN CERTIFICATE-----');
  return isValidCa && HOST_NAME.test(name) ? { by: 'name', name, authority: certificate.authority } : null;
}

/** Compares field by field, because stored certificates have a different key order in JSON. */
const isSameCertificate = (a: DeviceCertificate, b: DeviceCertificate): boolean =>
  a.by === 'fingerprint'
    ? b.by === 'fingerprint' && a.sha256 === b.sha256
    : b.by === 'name' && a.name === b.name && a.authority === b.authority;
const hasCertificate = ({ certificates }: KnownDevice, certificate: DeviceCertificate): boolean =>
  certificates.some((other) => isSameCertificate(other, certificate));

/** An address pattern as in rules: `scan@example.org`, `example.org`, `*`. */
const senderSchema = z
  .string()
  .trim()
  .min(1)
  .max(320)
  // A single-label domain is almost certainly incomplete.
  .refine(
    (text) => /[@.*/]/.test(text) && addressPatternProblems(text).length === 0,
    FIELD_MESSAGES.addressDomainOrAny,
  );

const peerSchema = z.string().regex(/^[0-9a-f.:]{2,45}(\/\d{1,3})?$/i, FIELD_MESSAGES.ipRange);

/** A device's settings: which senders it may use, from where, how much it may send and until when. */
export const deviceSettingsSchema = z.strictObject({
  /** Both MAIL FROM and From must match one of these. */
  senders: z.array(senderSchema).min(1).max(SENDERS_MAX),
  /** The addresses that it may connect from; empty allows any. */
  peers: z.array(peerSchema).max(PEERS_MAX).default([]),
  /** The client address alone authenticates the device, on internal-only listeners. */
  byAddress: z.boolean().default(false),
  /** The limit per gateway; null means unlimited. */
  mailsPerHour: z.number().int().min(1).max(1_000_000).nullable().default(null),
  /** The expiry time in milliseconds since 1970; null means never. */
  endsAtMs: z.number().int().positive().nullable().default(null),
  note: z
    .string()
    .trim()
    .max(NOTE_CHARS_MAX)
    .regex(/^[^\p{Cc}\u2028\u2029]*$/u, FIELD_MESSAGES.line)
    .default(''),
});

export type DeviceSettings = z.infer<typeof deviceSettingsSchema>;
