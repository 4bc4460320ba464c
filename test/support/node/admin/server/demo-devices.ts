/** Devices for admin API tests: a scanner with a password, and a relay with a certificate. */
import { deviceSettingsSchema } from '#domain/mail/devices/device.ts';
import type { DeviceRow, DevicesService } from '#node/admin/features/mail/devices/devices-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

const DAY = 86_400_000;

export function demoDevices(done: (name: string, by: Actor) => void): DevicesService {
  const rows = new Map<string, DeviceRow>();
  const put = (name: string, over: Partial<DeviceRow>): void => {
    const empty = { name, isOn: true, passwords: [], certificates: [], last: null };
    const settings = deviceSettingsSchema.parse({ senders: [`${name}@example.org`] });
    rows.set(name, { ...empty, settings, ...rows.get(name), ...over });
  };
  put('scanner-3', {
    passwords: [{ setAtMs: Date.now() - 9 * DAY, untilMs: null }],
    last: { atMs: Date.now() - DAY / 24, peer: '10.0.0.9', by: 'password' },
  });
  put('branch-office', {
    settings: deviceSettingsSchema.parse({ senders: ['*'], note: 'Postfix in Lyon' }),
    certificates: [{ by: 'name', name: 'mail.lyon.example.org', authority: 'public' }],
  });
  return {
    state: async () => ({
      devices: [...rows.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
      refused: [
        {
          atMs: Date.now() - DAY / 48,
          peer: '10.0.0.17',
          device: null,
          why: 'old-tls',
          detail: '',
          count: 12,
        },
      ],
      door: { host: 'gateway.example.org', port: 587, tlsPort: 465 },
    }),
    async add({ name, settings }, by) {
      put(name, { settings });
      done('devices.add', by);
    },
    async change({ name, settings }, by) {
      put(name, { settings });
      done('devices.change', by);
    },
    async newPassword({ name }, by) {
      put(name, { passwords: [{ setAtMs: Date.now(), untilMs: null }] });
      done('devices.newPassword', by);
      return { password: 'kq7m-2xhd-f9wa-p3ce-7mzt' };
    },
    async dropPasswords({ name }, by) {
      put(name, { passwords: [] });
      done('devices.dropPasswords', by);
    },
    async issueCertificate({ name }, by) {
      put(name, { certificates: [{ by: 'fingerprint', sha256: 'ab'.repeat(32) }] });
      done('devices.issueCertificate', by);
      return { certificate: 'certificate', key: 'key', notAfterMs: Date.now() + 397 * DAY };
    },
    async trustCertificate({ name, certificate }, by) {
      put(name, { certificates: [{ by: 'fingerprint', sha256: certificate }] });
      done('devices.trustCertificate', by);
    },
    async trustName({ name, host, authority }, by) {
      put(name, { certificates: [{ by: 'name', name: host, authority: authority ?? 'public' }] });
      done('devices.trustName', by);
    },
    async distrust({ name }, by) {
      put(name, { certificates: [] });
      done('devices.distrust', by);
    },
    async switch({ name, on }, by) {
      put(name, { isOn: on });
      done('devices.switch', by);
    },
    async remove({ name }, by) {
      rows.delete(name);
      done('devices.remove', by);
    },
  };
}
