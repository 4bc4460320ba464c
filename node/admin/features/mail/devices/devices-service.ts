/** Reads devices and relays from the read model and changes them through their decider. */

import { X509Certificate } from 'node:crypto';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  type DeviceCertificate,
  type DeviceCommand,
  type DeviceSettings,
  deviceDecider,
  deviceStream,
} from '#domain/mail/devices/device.ts';
import { generateReadablePassword } from '#node/admin/features/access/operators/password.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps, type WithOptionalTime } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { deviceActivityPath } from '#node/mail/receive/devices/device-access.ts';
import { type DeviceActivity, parseDeviceActivity } from '#node/mail/receive/devices/device-activity.ts';
import { issueDeviceCertificate } from '#node/pki/ca/issue-device-certificate.ts';
import { createVerifier } from '#node/platform/auth/scram.ts';
import { isRange } from '#node/platform/config/address-syntax.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { publicName } from '#node/platform/service-address/gateway-names.ts';

export interface DeviceRow {
  readonly name: string;
  readonly settings: DeviceSettings;
  readonly isOn: boolean;
  /** Newest first. `untilMs` is null for a password that is valid until replaced. */
  readonly passwords: readonly { readonly setAtMs: number; readonly untilMs: number | null }[];
  readonly certificates: readonly DeviceCertificate[];
  /** The device's most recent message on this gateway. */
  readonly last: { readonly atMs: number; readonly peer: string; readonly by: string } | null;
}

export interface DevicesState {
  readonly devices: readonly DeviceRow[];
  /** Rejections on this gateway, newest first. */
  readonly refused: DeviceActivity['refused'];
  /** The submission endpoint for devices; null if `receive.submission` is not set. */
  readonly door: /* legacy name */ {
    readonly host: string;
    readonly port: number | null;
    readonly tlsPort: number | null;
  } | null;
}

/** Shown once. */
export interface NewIdentity {
  /** PEM. */
  readonly certificate: string;
  readonly key: string;
  readonly notAfterMs: number;
}

const PASSWORD_GROUPS = 5; // 99 bits. Many printers accept at most 32 characters.

export function createDevicesService(deps: ServiceDeps) {
  const { models, settings, layout, ledger, keys } = deps;
  const runCommand = async (
    name: string,
    command: WithOptionalTime<DeviceCommand>,
    actor: Actor,
  ): Promise<void> => {
    await perform(deps, deviceDecider, deviceStream(name), command, actor);
  };
  const requireDevice = (name: string) => {
    const device = models.devices.get(name);
    if (!device) throw new AdminRefusal('unknown', 'devices.notFound');
    return device;
  };
  return {
    async state(): Promise<DevicesState> {
      const activity = parseDeviceActivity(readTextIfExists(deviceActivityPath(layout)));
      const { submission } = settings.receive;
      const portOrNull = (port: number | 'none'): number | null => (port === 'none' ? null : port);
      return {
        devices: models.devices.all().map((device) => ({
          name: device.name,
          settings: device.settings,
          isOn: device.isOn,
          passwords: device.passwords.map(({ setAt, untilMs }) => ({ setAtMs: setAt, untilMs })),
          certificates: device.certificates,
          last: activity?.devices[device.name] ?? null,
        })),
        refused: activity?.refused.toReversed() ?? [],
        door: submission // legacy name
          ? {
              host: publicName(settings),
              port: portOrNull(submission.port),
              tlsPort: portOrNull(submission.tlsPort),
            }
          : null,
      };
    },
    add: async ({ name, settings: requested }: { name: string; settings: DeviceSettings }, actor: Actor) =>
      runCommand(name, { type: 'AddDevice', name, settings: validatePeerRanges(requested) }, actor),
    change: async ({ name, settings: requested }: { name: string; settings: DeviceSettings }, actor: Actor) =>
      runCommand(name, { type: 'ChangeDevice', settings: validatePeerRanges(requested) }, actor),
    /** The current password stays valid for a grace period of `oldForHours`; 0 revokes it immediately. */
    async resetPassword(
      { name, oldForHours: graceHours }: { name: string; oldForHours: number },
      actor: Actor,
    ): Promise<{ password: string }> {
      const [current] = requireDevice(name).passwords;
      const password = generateReadablePassword(PASSWORD_GROUPS);
      const verifier = await createVerifier(password, current?.verifier ?? null);
      const oldUntilMs = graceHours === 0 ? null : actor.atMs + graceHours * HOUR_MS;
      await runCommand(name, { type: 'SetDevicePassword', verifier, oldUntilMs }, actor);
      return { password };
    },
    dropPasswords: ({ name }: { name: string }, actor: Actor) =>
      runCommand(name, { type: 'DropDevicePasswords' }, actor),
    /** Issues a certificate from our own CA. Previously trusted certificates stay valid. */
    async issueCertificate({ name }: { name: string }, actor: Actor): Promise<NewIdentity> {
      const label = requireDevice(name).name.replace(/[^a-z0-9]+/g, '-');
      const host = `${label.replace(/-$/, '')}.devices.${settings.hostname}`;
      const issued = await issueDeviceCertificate({ ledger, keys }, host, actor).catch(throwRefusal);
      if (!issued) throw new AdminRefusal('unavailable', 'devices.noCa');
      const { sha256, ...identity } = issued;
      const trustActor = { ...actor, requestId: `${actor.requestId} trust` };
      const certificate = { by: 'fingerprint', sha256 } as const;
      await runCommand(name, { type: 'TrustDeviceCertificate', certificate }, trustActor);
      return identity;
    },
    /** `certificate` is PEM, or the SHA-256 fingerprint of the certificate or its key. */
    trustCertificate: ({ name, certificate: input }: { name: string; certificate: string }, actor: Actor) => {
      const certificate = { by: 'fingerprint', sha256: toFingerprint(input) } as const;
      return runCommand(name, { type: 'TrustDeviceCertificate', certificate }, actor);
    },
    /** Trusts any certificate for this host name. `authority` is the CA in PEM format, or null for any public CA. */
    trustName: (
      { name, host, authority: caPem }: { name: string; host: string; authority: string | null },
      actor: Actor,
    ) => {
      const pem = caPem === null ? 'public' : parseCertificate(caPem).toString().trim();
      const certificate = { by: 'name', name: host, authority: pem } as const;
      return runCommand(name, { type: 'TrustDeviceCertificate', certificate }, actor);
    },
    distrust: ({ name, certificate }: { name: string; certificate: DeviceCertificate }, actor: Actor) =>
      runCommand(name, { type: 'DistrustDeviceCertificate', certificate }, actor),
    setEnabled: ({ name, on }: { name: string; on: boolean }, actor: Actor) =>
      runCommand(name, { type: 'SetDeviceEnabled', on }, actor),
    remove: ({ name }: { name: string }, actor: Actor) => runCommand(name, { type: 'RemoveDevice' }, actor),
  };
}

function validatePeerRanges(settings: DeviceSettings): DeviceSettings {
  const invalidRange = settings.peers.find((range) => !isRange(range));
  if (invalidRange === undefined) return settings;
  throw new AdminRefusal('malformed', 'input.invalidRange', { value: invalidRange });
}

/** In a file with several certificates, the first is the device's. */
const toFingerprint = (input: string): string =>
  input.includes('-----BEGIN') ? parseCertificate(input).fingerprint256 : input;

function parseCertificate(pem: string): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch {
    throw new AdminRefusal('malformed', 'input.notCertificate');
  }
}
