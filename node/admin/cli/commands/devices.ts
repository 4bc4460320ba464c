/** `sealgate devices`: printers, applications and relays that submit mail, and their credentials. */

import { readFileSync, writeFileSync } from 'node:fs';
import type { Api, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  option,
  optionalReason,
  reason,
  required,
  UsageError,
  type Values,
} from '../core/command.ts';
import { mutate, withOtherGateways } from '../core/handlers.ts';
import { flatten, formatTime, table } from '../core/output.ts';
import {
  digits,
  integer,
  omitUndefined,
  orEmpty,
  orNull,
  outputFile,
  serverValidated,
  splitList,
  time,
} from '../core/values.ts';

type Device = Output<'devices.list'>['devices'][number];

const name = arg('NAME');
const SENDERS_HELP = 'Sender addresses that the device may use; * for a mail server';

const settingOptions = {
  peers: option('RANGE,…', 'IP ranges that the device may connect from, or any'),
  byAddress: option(serverValidated(['yes', 'no']), 'Authenticate the device by its IP address alone'),
  messagesPerHour: option(orEmpty(orNull(digits)), 'Rate limit'),
  until: option(orEmpty(orNull(time)), 'When the device expires'),
  note: option('TEXT', 'Free-form note'),
};

const DEFAULT_SETTINGS: Device['settings'] = {
  senders: [],
  peers: [],
  byAddress: false,
  mailsPerHour: null,
  endsAtMs: null,
  note: '',
};

function mergeSettings(
  current: Device['settings'],
  input: Values<typeof settingOptions> & { senders: string | undefined },
): Device['settings'] {
  const byAddress = input.byAddress === undefined ? current.byAddress : input.byAddress === 'yes';
  const peers = input.peers ? splitList(input.peers).filter((range) => range !== 'any') : current.peers;
  if (byAddress && peers.length === 0)
    throw new UsageError('--by-address yes requires --peers: the addresses that identify the device');
  const senders = input.senders ? splitList(input.senders) : current.senders;
  return {
    ...current,
    senders,
    peers,
    byAddress,
    ...omitUndefined({ mailsPerHour: input.messagesPerHour, endsAtMs: input.until, note: input.note }),
  };
}

const describeCredentials = ({ passwords, certificates, settings }: Device): string =>
  flatten([
    passwords.map(({ untilMs }) => (untilMs === null ? 'password' : `password until ${formatTime(untilMs)}`)),
    certificates.map((trusted) =>
      trusted.by === 'fingerprint'
        ? `certificate ${trusted.sha256.slice(0, 16)}…`
        : `certificate for ${trusted.name} from a ${trusted.authority === 'public' ? 'public' : 'private'} CA`,
    ),
    settings.byAddress && `address ${settings.peers.join(' ')}`,
  ]).join(', ') || 'nothing yet';

const findDevice = async (api: Api, name: string) =>
  (await api.devices.list.query()).devices.find((device) => device.name === name);

const switchCommand = (enabled: boolean, summary: string) =>
  command({
    summary,
    args: { name },
    options: { reason },
    async run({ api, print }, { name, reason }) {
      await api.devices.switch.mutate({ name, on: enabled, reason });
      print({ name, on: enabled }, enabled ? 'on' : 'off');
    },
  });

export const commands: Commands = {
  'devices list': command({
    summary: 'List devices and recently rejected attempts',
    supportsAt: true,
    run: withOtherGateways('devices', async ({ api, print }) => {
      const state = await api.devices.list.query();
      const hasSubmission = state.door; // Whether a submission listener is configured (legacy name).
      print(
        state,
        table(state.devices, {
          name: (d) => d.name,
          state: (d) => (d.isOn ? 'on' : 'off'),
          'sends as': (d) => d.settings.senders.join(' '),
          'authenticated by': describeCredentials,
          'last message': (d) => formatTime(d.last?.atMs),
        }),
        state.refused.length > 0 && [
          '',
          'rejected:',
          table(state.refused, {
            time: (r) => formatTime(r.atMs),
            from: (r) => r.peer,
            device: (r) => r.device,
            reason: (r) => r.why,
            detail: (r) => r.detail,
            count: (r) => `${r.count}x`,
          }),
        ],
        !hasSubmission && [
          '',
          '!  devices cannot authenticate: receive.submission is not set in sealgate.yaml',
        ],
      );
    }),
  }),

  'devices add': command({
    summary: 'Add a device and show its password once',
    args: { name },
    options: { senders: required('PATTERN,…', SENDERS_HELP), ...settingOptions, reason: optionalReason },
    async run({ api, print }, input) {
      const { name, reason } = input;
      const settings = mergeSettings(DEFAULT_SETTINGS, input);
      await api.devices.add.mutate({ name, settings, reason });
      if (settings.byAddress)
        return print({ name }, 'added; it is authenticated by its address on listeners in the inside zone');
      const { password } = await api.devices.newPassword.mutate({ name });
      print({ name, password }, `user name ${name}`, `password  ${password}  (shown only once)`);
    },
  }),

  'devices update': command({
    summary: 'Change the given settings of a device',
    args: { name },
    options: { senders: option('PATTERN,…', SENDERS_HELP), ...settingOptions, reason: optionalReason },
    async run({ api, print }, input) {
      const { name, reason } = input;
      const device = await findDevice(api, name);
      if (!device) throw new UsageError(`there is no device ${name}`);
      const settings = mergeSettings(device.settings, input);
      await api.devices.change.mutate({ name, settings, reason });
      print(settings, 'changed');
    },
  }),

  'devices reset-password': command({
    summary: 'Generate a new password and show it once',
    args: { name },
    options: {
      graceHours: option(integer(0), 'How long the old password stays valid', '0'),
      reason: optionalReason,
    },
    async run({ api, print }, { graceHours, ...input }) {
      const result = await api.devices.newPassword.mutate({ ...input, oldForHours: graceHours });
      print(result, `password  ${result.password}  (shown only once)`);
    },
  }),

  'devices issue-certificate': command({
    summary: 'Issue a client certificate; earlier ones stay valid',
    args: { name },
    options: {
      out: required(outputFile, 'New PEM file for the certificate and its private key'),
      reason: optionalReason,
    },
    async run({ api, print }, { out, ...input }) {
      const { key, certificate, notAfterMs } = await api.devices.issueCertificate.mutate(input);
      writeFileSync(out, key + certificate, { mode: 0o600, flag: 'wx' });
      print({ file: out, notAfterMs }, `written to ${out}, valid until ${formatTime(notAfterMs)}`);
    },
  }),

  'devices trust': command({
    summary: 'Authenticate a relay by a certificate that it already has',
    args: { name },
    options: {
      certificate: option('FILE|SHA256', 'Trust this certificate', ''),
      host: option('NAME', 'Trust any certificate for this host name'),
      caFile: option('FILE', 'CA that must have issued it (default: any public CA)'),
      reason: optionalReason,
    },
    requiresOneOf: ['certificate', 'host'],
    async run({ api, print }, { certificate, host, caFile, ...input }) {
      if (host !== undefined) {
        const authority = caFile === undefined ? null : readFileSync(caFile, 'utf8');
        await api.devices.trustName.mutate({ ...input, host, authority });
      } else {
        const isFingerprint = /^[0-9a-f:]{64,95}$/i.test(certificate);
        await api.devices.trustCertificate.mutate({
          ...input,
          certificate: isFingerprint ? certificate : readFileSync(certificate, 'utf8'),
        });
      }
      print(input, 'trusted');
    },
  }),

  'devices distrust': command({
    summary: "Remove a device's passwords or one of its certificates",
    args: { name },
    options: {
      password: flag('Remove all its passwords'),
      certificate: option('SHA256', 'Remove this certificate; a prefix is enough'),
      host: option('NAME', 'Stop trusting certificates for this host name'),
      reason,
    },
    requiresOneOf: ['password', 'certificate', 'host'],
    async run({ api, print }, { password, certificate, host, ...input }) {
      if (password) await api.devices.dropPasswords.mutate(input);
      else {
        const prefix = certificate?.replaceAll(':', '').toLowerCase();
        const device = await findDevice(api, input.name);
        const matches = device?.certificates.filter((trusted) =>
          trusted.by === 'name' ? trusted.name === host : prefix && trusted.sha256.startsWith(prefix),
        );
        if (!matches?.length) throw new UsageError('--certificate or --host must name a trusted certificate');
        if (matches.length > 1 && prefix)
          throw new UsageError('several certificates begin with these digits');
        // A host name can be trusted under several CAs. All of them are removed.
        for (const match of matches) await api.devices.distrust.mutate({ ...input, certificate: match });
      }
      print(input, 'no longer trusted');
    },
  }),

  'devices enable': switchCommand(true, 'Re-enable a device'),
  'devices disable': switchCommand(false, 'Disable a device, including its open sessions'),

  'devices remove': command({
    summary: 'Remove a device with its passwords and certificates',
    args: { name },
    options: { reason },
    run: mutate((api) => api.devices.remove, 'removed'),
  }),
};
