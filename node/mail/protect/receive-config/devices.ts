/** Tells `receive` which devices prove that they are inside, and by what. */
import { X509Certificate } from 'node:crypto';
import type { DeviceCertificate } from '#domain/mail/devices/device.ts';
import type { DevicesFile } from '#node/mail/receive/devices/device-registry.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { tellReceive } from './published-file.ts';

/** Gives the function that stops it. */
export const tellDevices = (layout: Layout, models: ReadModels, log: Log): (() => void) =>
  tellReceive(layout.receiveDevices, models, log, (now) => JSON.stringify(fileOf(now))).stop;

function fileOf({ devices, certificates: known }: ReadModels): DevicesFile {
  const isRevoked = (one: DeviceCertificate): boolean =>
    one.by === 'fingerprint' && known.get(one.sha256)?.status === 'revoked';
  const on = devices.all().filter(({ isOn }) => isOn);
  const authorities = on.flatMap(({ certificates }) =>
    certificates.flatMap((one) => (one.by === 'name' && one.authority !== 'public' ? [one.authority] : [])),
  );
  return {
    v: 1,
    devices: on.map(({ name, settings, passwords, certificates }) => ({
      name,
      senders: settings.senders,
      peers: settings.peers,
      byAddress: settings.byAddress,
      mailsPerHour: settings.mailsPerHour,
      endsAtMs: settings.endsAtMs,
      passwords: passwords.map(({ verifier, untilMs }) => ({ verifier, untilMs })),
      certificates: certificates.filter((one) => !isRevoked(one)).map(toldCertificate),
    })),
    authorities: [...new Set(authorities)].sort(),
  };
}

const toldCertificate = (one: DeviceCertificate): DeviceCertificate =>
  one.by === 'fingerprint' || one.authority === 'public'
    ? one
    : { ...one, authority: fingerprintOf(one.authority) };

const fingerprintOf = (pem: string): string =>
  new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase();
