/**
 * The devices that can authenticate as internal, as published by `protect`
 * (node/mail/protect/publishing/publish-config.ts).
 */
import { z } from 'zod';
import { compilePatterns, type Matcher } from '#domain/formats/patterns/pattern.ts';
import type { ClientCertificate } from '#domain/formats/smtp/envelope.ts';
import { createPeerMatcher, type PeerMatcher } from '#node/platform/auth/peer-list.ts';
import { readVerifier, type ScramVerifier } from '#node/platform/auth/scram.ts';
import { isRange } from '#node/platform/config/address-syntax.ts';
import { watchPublishedFile } from '#node/platform/files/published-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { setClientCas } from './client-certificate.ts';

const certificateSchema = z.union([
  z.object({ by: z.literal('fingerprint'), sha256: z.string() }),
  /** `authority`: `public`, or the SHA-256 of one of `authorities`. */
  z.object({ by: z.literal('name'), name: z.string(), authority: z.string() }),
]);

const devicesFileSchema = z.object({
  v: z.literal(1),
  devices: z.array(
    z.object({
      name: z.string(),
      senders: z.array(z.string()),
      peers: z.array(z.string()),
      byAddress: z.boolean(),
      mailsPerHour: z.number().nullable(),
      /** When the device expires. */
      endsAtMs: z.number().nullable(),
      passwords: z.array(z.object({ verifier: z.string(), untilMs: z.number().nullable() })),
      certificates: z.array(certificateSchema),
    }),
  ),
  /** CAs trusted in addition to the public ones, PEM. */
  authorities: z.array(z.string()),
});

export type DevicesFile = z.infer<typeof devicesFileSchema>;

export interface RegisteredDevice
  extends Readonly<Omit<DevicesFile['devices'][number], 'senders' | 'peers' | 'passwords'>> {
  readonly maySendAs: Matcher;
  readonly isAllowedFrom: PeerMatcher;
  readonly passwords: readonly { readonly verifier: ScramVerifier; readonly untilMs: number | null }[];
}

/** The verifiers of the currently valid passwords. */
export const validVerifiers = ({ passwords }: RegisteredDevice): ScramVerifier[] =>
  passwords.filter(({ untilMs }) => untilMs === null || Date.now() < untilMs).map(({ verifier }) => verifier);

export interface DeviceRegistry {
  /** False until `protect` has published the devices. */
  isLoaded(): boolean;
  /** Returns null if no such device is active or it is not allowed from this peer. */
  findByName(name: string, peer: string): RegisteredDevice | null;
  /** For operators: why authentication failed. */
  explainRejection(
    name: string,
    peer: string,
  ): { device?: RegisteredDevice; reason: 'elsewhere' | 'ended' | 'password' };
  findByCertificate(presented: ClientCertificate, peer: string): RegisteredDevice | null;
  findByAddress(peer: string): RegisteredDevice | null;
  /** Whether any device authenticates with a certificate. */
  usesCertificates(): boolean;
}

interface Snapshot {
  readonly devices: ReadonlyMap<string, RegisteredDevice>;
  readonly withCertificates: readonly RegisteredDevice[];
  readonly withAddresses: readonly RegisteredDevice[];
}

const NO_DEVICES: Snapshot = { devices: new Map(), withCertificates: [], withAddresses: [] };

export function openDeviceRegistry(path: string, log: Log): DeviceRegistry {
  const file = watchPublishedFile(path, parseSnapshot, log);
  const current = (): Snapshot => file() ?? NO_DEVICES;
  const isExpired = ({ endsAtMs }: RegisteredDevice): boolean => endsAtMs !== null && Date.now() >= endsAtMs;
  const isAdmitted = (device: RegisteredDevice, peer: string): boolean =>
    device.isAllowedFrom(peer) && !isExpired(device);
  return {
    isLoaded: () => file() !== null,
    findByName(name, peer) {
      const device = current().devices.get(name.toLowerCase());
      return device && isAdmitted(device, peer) ? device : null;
    },
    explainRejection(name, peer) {
      const device = current().devices.get(name.toLowerCase());
      if (!device) return { reason: 'password' };
      if (isExpired(device)) return { device, reason: 'ended' };
      return { device, reason: device.isAllowedFrom(peer) ? 'password' : 'elsewhere' };
    },
    findByCertificate: (presented, peer) =>
      current().withCertificates.find(
        (device) => isAdmitted(device, peer) && matchesCertificate(device, presented),
      ) ?? null,
    findByAddress: (peer) => current().withAddresses.find((device) => isAdmitted(device, peer)) ?? null,
    usesCertificates: () => current().withCertificates.length > 0,
  };
}

/** A pinned fingerprint needs no CA, but the validity period still applies. */
const matchesCertificate = ({ certificates }: RegisteredDevice, presented: ClientCertificate): boolean =>
  certificates.some((allowed) =>
    allowed.by === 'fingerprint'
      ? presented.isInTime && (allowed.sha256 === presented.sha256 || allowed.sha256 === presented.keySha256)
      : allowed.authority === presented.authority && presented.names.includes(allowed.name),
  );

function parseSnapshot(text: string): Snapshot {
  const { devices, authorities } = devicesFileSchema.parse(JSON.parse(text));
  setClientCas(authorities);
  const registered = devices.map(
    ({ senders, peers, passwords, ...device }): RegisteredDevice => ({
      ...device,
      maySendAs: compilePatterns(senders, 'address'),
      // An invalid range matches nobody and does not affect other devices.
      isAllowedFrom: peers.length === 0 ? () => true : createPeerMatcher(peers.filter(isRange)),
      passwords: passwords.map(({ verifier, untilMs }) => ({ verifier: readVerifier(verifier), untilMs })),
    }),
  );
  return {
    devices: new Map(registered.map((device) => [device.name, device])),
    withCertificates: registered.filter(({ certificates }) => certificates.length > 0),
    withAddresses: registered.filter(({ byAddress }) => byAddress),
  };
}
