/** `sealgate devices …`: printers, applications and relays that bring mail from inside, and what proves them. */

import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { DeviceCertificate, DeviceSettings } from '#domain/mail/devices/device.ts';
import type { DevicesState, NewIdentity } from '#node/admin/features/mail/devices/devices-service.ts';
import {
  type Command,
  type CommandContext,
  needed,
  outFile,
  table,
  timeText,
  typedNumber,
  UsageError,
} from './command.ts';
import { writtenTime } from './written-time.ts';

function nameOf({ words }: CommandContext): string {
  const [name] = words;
  if (!name) throw new UsageError('the name of a device is needed');
  return name;
}
const reasonOf = ({ options }: CommandContext): string => String(options.reason ?? '');

const certificateText = (one: DeviceCertificate): string =>
  one.by === 'fingerprint'
    ? `certificate ${one.sha256.slice(0, 16)}…`
    : `certificate of ${one.name} by ${one.authority === 'public' ? 'a public authority' : 'an authority of yours'}`;

export const devicesList: Command = {
  usage: 'devices',
  does: 'printers, applications and relays that bring mail from inside, and who was turned away',
  async run({ admin, print }) {
    const state = await admin.query<DevicesState>('devices.list');
    const cells = state.devices.map(({ name, settings, isOn, passwords, certificates, last }) => [
      name,
      isOn ? 'on' : 'off',
      settings.senders.join(' '),
      [
        ...passwords.map(({ untilMs }) =>
          untilMs === null ? 'password' : `password until ${timeText(untilMs)}`,
        ),
        ...certificates.map(certificateText),
        ...(settings.byAddress ? [`address ${settings.peers.join(' ')}`] : []),
      ].join(', ') || 'nothing yet',
      last ? timeText(last.atMs) : '-',
    ]);
    const refused = state.refused.map(({ atMs, peer, device, why, detail, count }) => {
      return [timeText(atMs), peer, device ?? '-', why, detail, `${count}x`];
    });
    print(state, [
      ...table(['name', 'state', 'writes as', 'proven by', 'last mail'], cells),
      ...(refused.length === 0
        ? []
        : ['', 'turned away:', ...table(['time', 'from', 'device', 'why', 'detail', 'count'], refused)]),
      ...(state.door ? [] : ['', '!  nobody can sign in: receive.submission is not set in sealgate.yaml']),
    ]);
    return true;
  },
};

const SETTINGS = ['senders', 'peers', 'mails-per-hour', 'until', 'note'] as const;
const SETTINGS_USAGE =
  '[--senders PATTERN,…] [--peers RANGE,…] [--by-address yes|no] [--mails-per-hour N|none] [--until DATE|none] [--note TEXT]';

const listOf = (text: string): string[] => text.split(/[,;\s]+/).filter((part) => part !== '');

/** What was not named stays. */
function settingsFrom({ options }: CommandContext, present: DeviceSettings): DeviceSettings {
  const text = (option: string): string | null =>
    typeof options[option] === 'string' ? options[option] : null;
  const [senders, peers, perHour, until] = SETTINGS.map(text);
  const endsAtMs = until && until !== 'none' ? writtenTime(until) : null;
  if (until && until !== 'none' && endsAtMs === null)
    throw new UsageError('--until is a date such as 2027-06-30, or none');
  if (perHour && perHour !== 'none' && !/^\d+$/.test(perHour))
    throw new UsageError('--mails-per-hour is a number, or none');
  const byAddress = text('by-address') === null ? present.byAddress : text('by-address') === 'yes';
  const ranges = peers ? listOf(peers).filter((range) => range !== 'any') : present.peers;
  if (byAddress && ranges.length === 0)
    throw new UsageError('--by-address yes needs --peers: the addresses that prove the device');
  return {
    senders: senders ? listOf(senders) : present.senders,
    peers: ranges,
    byAddress,
    mailsPerHour: perHour ? (perHour === 'none' ? null : typedNumber(perHour)) : present.mailsPerHour,
    endsAtMs: until ? endsAtMs : present.endsAtMs,
    note: text('note') ?? present.note,
  };
}

const NEW: DeviceSettings = {
  senders: [],
  peers: [],
  byAddress: false,
  mailsPerHour: null,
  endsAtMs: null,
  note: '',
};

export const devicesAdd: Command = {
  usage: `devices add NAME --senders PATTERN,… ${SETTINGS_USAGE.slice(SETTINGS_USAGE.indexOf('[--peers'))}`,
  does: 'adds a device and shows its password once; it writes only as these senders (*: a mail server)',
  options: [...SETTINGS, 'by-address', 'reason'],
  async run(context) {
    const name = nameOf(context);
    needed(context, 'senders');
    const settings = settingsFrom(context, NEW);
    await context.admin.change('devices.add', { name, settings, reason: reasonOf(context) });
    if (settings.byAddress) {
      context.print({ name }, ['added; its address proves it on listeners of the zone inside']);
      return true;
    }
    const { password } = await context.admin.change<{ password: string }>('devices.newPassword', { name });
    context.print({ name, password }, [`user name ${name}`, `password  ${password}  (shown only now)`]);
    return true;
  },
};

export const devicesChange: Command = {
  usage: `devices change NAME ${SETTINGS_USAGE} --reason TEXT`,
  does: 'changes what is named; the rest stays',
  options: [...SETTINGS, 'by-address', 'reason'],
  async run(context) {
    const name = nameOf(context);
    const { devices } = await context.admin.query<DevicesState>('devices.list');
    const present = devices.find((device) => device.name === name);
    if (!present) throw new UsageError(`there is no device ${name}`);
    const settings = settingsFrom(context, present.settings);
    await context.admin.change('devices.change', { name, settings, reason: needed(context, 'reason') });
    context.print(settings, ['changed']);
    return true;
  },
};

export const devicesPassword: Command = {
  usage: 'devices password NAME [--old-for HOURS] [--reason TEXT]',
  does: 'makes a new password and shows it once; the old one counts so long beside it',
  options: ['old-for', 'reason'],
  async run(context) {
    const name = nameOf(context);
    const oldForHours = typedNumber(context.options['old-for'] ?? 0);
    if (!Number.isInteger(oldForHours)) throw new UsageError('--old-for is a number of hours');
    const made = await context.admin.change<{ password: string }>('devices.newPassword', {
      name,
      oldForHours,
      reason: reasonOf(context),
    });
    context.print(made, [`password  ${made.password}  (shown only now)`]);
    return true;
  },
};

export const devicesCertificate: Command = {
  usage: 'devices certificate NAME --out FILE [--reason TEXT]',
  does: 'issues a certificate for a relay, with its key, into one PEM file; those before it still count',
  options: ['out', 'reason'],
  async run(context) {
    const out = outFile(context); // Before a certificate is issued.
    const made = await context.admin.change<NewIdentity>('devices.issueCertificate', {
      name: nameOf(context),
      reason: reasonOf(context),
    });
    writeFileSync(resolve(out), made.key + made.certificate, { mode: 0o600, flag: 'wx' });
    context.print({ file: out, notAfterMs: made.notAfterMs }, [
      `written to ${out}, valid until ${timeText(made.notAfterMs)}`,
    ]);
    return true;
  },
};

export const devicesTrust: Command = {
  usage: 'devices trust NAME --certificate FILE|SHA256 | --host NAME [--authority FILE] [--reason TEXT]',
  does: 'proves a relay by a certificate that it has, or by any one with this host name of a public authority or of yours',
  options: ['certificate', 'host', 'authority', 'reason'],
  async run(context) {
    const { certificate, host, authority } = context.options;
    const common = { name: nameOf(context), reason: reasonOf(context) };
    if (typeof host === 'string') {
      const pem = typeof authority === 'string' ? textOf(authority) : null;
      await context.admin.change('devices.trustName', { ...common, host, authority: pem });
    } else {
      const given = String(certificate ?? '');
      if (given === '') throw new UsageError('--certificate or --host is needed');
      const isFingerprint = /^[0-9a-f:]{64,95}$/i.test(given);
      await context.admin.change('devices.trustCertificate', {
        ...common,
        certificate: isFingerprint ? given : textOf(given),
      });
    }
    context.print(common, ['trusted']);
    return true;
  },
};

export const devicesDistrust: Command = {
  usage: 'devices distrust NAME --password | --certificate SHA256 | --host NAME --reason TEXT',
  does: 'takes away what proves a device: its passwords, or a certificate, whose first digits are enough',
  options: ['certificate', 'host', 'reason'],
  switches: ['password'],
  async run(context) {
    const { password, certificate, host } = context.options;
    const common = { name: nameOf(context), reason: needed(context, 'reason') };
    if (password === true) await context.admin.change('devices.dropPasswords', common);
    else {
      const { devices } = await context.admin.query<DevicesState>('devices.list');
      const start = typeof certificate === 'string' ? certificate.replaceAll(':', '').toLowerCase() : null;
      const found = devices
        .find(({ name }) => name === common.name)
        ?.certificates.filter((one) =>
          one.by === 'name' ? one.name === host : start && one.sha256.startsWith(start),
        );
      if (!found?.length) throw new UsageError('--certificate or --host has to name one that is trusted');
      // A host name can be trusted by several authorities: none of them counts any more.
      if (found.length > 1 && start) throw new UsageError('several certificates begin with these digits');
      for (const one of found)
        await context.admin.change('devices.distrust', { ...common, certificate: one });
    }
    context.print(common, ['no longer trusted']);
    return true;
  },
};

const textOf = (path: string): string => readFileSync(resolve(path), 'utf8');

const switched = (on: boolean): Command => ({
  usage: `devices ${on ? 'enable' : 'disable'} NAME --reason TEXT`,
  does: on
    ? 'lets a device bring mail again'
    : 'the device brings no more mail, also in sessions that are open',
  options: ['reason'],
  async run(context) {
    const name = nameOf(context);
    await context.admin.change('devices.switch', { name, on, reason: needed(context, 'reason') });
    context.print({ name, on }, [on ? 'on' : 'off']);
    return true;
  },
});
export const devicesEnable = switched(true);
export const devicesDisable = switched(false);

export const devicesRemove: Command = {
  usage: 'devices remove NAME --reason TEXT',
  does: 'removes a device with its passwords and certificates',
  options: ['reason'],
  async run(context) {
    const name = nameOf(context);
    await context.admin.change('devices.remove', { name, reason: needed(context, 'reason') });
    context.print({ name }, ['removed']);
    return true;
  },
};
