/** Devices and relays for the management: who brings mail from inside, what proves it, and who was turned away. */
import type { DeviceCertificate } from '#domain/mail/devices/device.ts';
import type { DeviceSettings } from '#domain/mail/devices/device-settings.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { DeviceMarks } from '#node/mail/receive/devices/device-activity.ts';

export interface DeviceRow {
  readonly name: string;
  readonly settings: DeviceSettings;
  readonly isOn: boolean;
  /** The newest first. `untilMs`: null = until another one takes its place. */
  readonly passwords: readonly { readonly setAtMs: number; readonly untilMs: number | null }[];
  readonly certificates: readonly DeviceCertificate[];
  /** The last mail on this gateway. */
  readonly last: { readonly atMs: number; readonly peer: string; readonly by: string } | null;
}

export interface DevicesState {
  readonly devices: readonly DeviceRow[];
  /** On this gateway, the newest first. */
  readonly refused: DeviceMarks['refused'];
  /** Where devices sign in; null: nowhere, `receive.submission` is not set. */
  readonly door: {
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

export interface DevicesService {
  state(): Promise<DevicesState>;
  add(request: { name: string; settings: DeviceSettings }, by: Actor): Promise<void>;
  change(request: { name: string; settings: DeviceSettings }, by: Actor): Promise<void>;
  /** The present one counts so many hours beside the new one; 0: it ends now. */
  newPassword(request: { name: string; oldForHours: number }, by: Actor): Promise<{ password: string }>;
  dropPasswords(request: { name: string }, by: Actor): Promise<void>;
  /** Issued by our own authority; those that were trusted before go on. */
  issueCertificate(request: { name: string }, by: Actor): Promise<NewIdentity>;
  /** `certificate`: PEM, or a fingerprint (SHA-256) of the certificate or of its key. */
  trustCertificate(request: { name: string; certificate: string }, by: Actor): Promise<void>;
  /** Any certificate with this host name; `authority`: PEM, null = a public one. */
  trustName(request: { name: string; host: string; authority: string | null }, by: Actor): Promise<void>;
  distrust(request: { name: string; certificate: DeviceCertificate }, by: Actor): Promise<void>;
  switch(request: { name: string; on: boolean }, by: Actor): Promise<void>;
  remove(request: { name: string }, by: Actor): Promise<void>;
}
