/** `sealgate system`: run levels, processes and server certificates. Also declares the services that `node/main.ts` starts itself. */

import type { Input, Output } from '#node/admin/client/api.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  need,
  option,
  optionalReason,
  reason,
  required,
  serviceOptions,
  variadicArg,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { formatTime, type Lines, table } from '../core/output.ts';
import {
  base64File,
  decimal,
  list,
  number,
  orNull,
  passwordFile,
  readBase64,
  unchecked,
} from '../core/values.ts';

const MEGABYTE = 1024 * 1024;

const gateway = option('NAME', 'Gateway to act on (default: this one)');
const server = arg(unchecked(['web', 'portal', 'webmail', 'publish', 'receive']));

const formatInstalled = ({ restarts }: { restarts: boolean }): string =>
  `in use within seconds${restarts ? '; the admin UI restarts' : ''}`;

export const commands: Commands = {
  start: command({ summary: 'Run the gateway', options: serviceOptions }),
  run: command({
    summary: 'Run one process of the gateway, such as receive, protect or send',
    args: { name: arg('PROCESS') },
    options: serviceOptions,
  }),
  rights: command({
    summary: "Set the owners and ACLs of the Debian package's files",
    details: 'Requires root. The service does this at every start.',
  }),

  'system status': command({
    summary: 'Show the run level, messages, load and processes of each gateway',
    async run({ api, print }) {
      const rows = await api.system.machines.query();
      print(
        rows,
        rows.map((row, i) => [i > 0 && '', formatGateway(row)]),
      );
      return rows.every(({ state }) => state !== null);
    },
  }),

  'system run-level': command({
    summary: 'Set the run level; it persists across restarts',
    details: '`draining` accepts no new mail but delivers what is queued. `stopped` halts all mail.',
    args: { level: arg(unchecked(['running', 'draining', 'stopped'])) },
    options: { gateway, reason },
    async run({ api, print }, input) {
      await api.system.setRunLevel.mutate(input);
      print({ level: input.level }, `${input.level}; \`sealgate system\` shows the remaining messages`);
    },
  }),

  'system restart': command({
    summary: 'Restart one process gracefully',
    args: { process: arg(unchecked<Input<'system.restart'>['process']>('PROCESS')) },
    options: { gateway, reason },
    async run({ api, print }, input) {
      await api.system.restart.mutate(input);
      print({ done: true }, input.process === 'web' ? 'it restarts in a moment' : 'restarted');
    },
  }),

  'system log-level': command({
    summary: 'Change the log level of all processes temporarily',
    args: { level: arg(orNull(unchecked(['debug', 'info', 'warn', 'error']), 'usual')) },
    options: { minutes: option(decimal, 'Duration (default: 30)'), gateway, reason: optionalReason },
    async run({ api, print }, input) {
      await api.system.setLogLevel.mutate(input);
      print(
        { done: true },
        input.level ? 'set; it reverts automatically' : 'the configured level applies again',
      );
    },
  }),

  'system certificates': command({
    summary: "List this machine's TLS server certificates and their sources",
    async run({ api, print }) {
      const { rows } = await api.serverCertificates.list.query();
      print(
        rows,
        table(rows, {
          server: (r) => r.server,
          source: (r) => r.source,
          names: (r) => r.certificate?.names.join(', '),
          expires: (r) => formatTime(r.certificate?.notAfterMs),
          issuer: (r) => r.certificate?.issuer,
        }),
        rows.map(
          ({ server, acme }) =>
            acme &&
            `${server}: ${acme.isUnderWay ? 'is being ordered' : `is ordered next at ${formatTime(acme.dueAtMs)}`} from ${acme.directory}${acme.problem && `; last attempt: ${acme.problem}`}`,
        ),
      );
      return rows.every(({ acme }) => !acme?.problem);
    },
  }),

  'system upload-certificate': command({
    summary: 'Install a server certificate',
    details: 'The files are PEM or PKCS#12, with the chain and the key in any order.',
    args: { server, files: variadicArg('FILE', false) },
    options: {
      passwordFile: option(passwordFile, 'File that contains the password of the key'),
      allowNameMismatch: flag("Accept a certificate that does not cover the server's name"),
      reason,
    },
    async run({ api, print }, { files, passwordFile: password = '', allowNameMismatch, ...input }) {
      const result = await api.serverCertificates.upload.mutate({
        ...input,
        files: files.map((file) => ({ base64: readBase64(file) })),
        password,
        otherName: allowNameMismatch,
      });
      print(result, formatInstalled(result));
    },
  }),

  'system use-internal-ca': command({
    summary: "Use an automatically renewed certificate from the gateway's own CA",
    args: { server },
    options: { reason },
    async run({ api, print }, input) {
      const result = await api.serverCertificates.useOwnAuthority.mutate(input);
      print(result, formatInstalled(result));
    },
  }),

  'system acme': command({
    summary: 'Order a server certificate with ACME, and keep it renewed',
    details: 'The CA must be able to reach port 80 under each name.',
    args: { server },
    options: {
      directory: required('URL', 'ACME directory of the CA'),
      names: required(list('NAME', /[\s,]+/), 'Host names'),
      agreeToTerms: flag("Agree to the CA's terms of service"),
      contact: option('ADDRESS', 'Contact address for the CA'),
      port: option(number, 'Local port for the HTTP challenge'),
      address: option('IP', 'Local address for the HTTP challenge'),
      trust: option(base64File, "CA that issued the ACME server's TLS certificate"),
      account: option('ID', 'Key identifier for external account binding'),
      accountKeyFile: option('FILE', 'File that contains its key'),
      reason,
    },
    async run({ api, print }, { agreeToTerms, port, address, trust, account, accountKeyFile, ...input }) {
      await api.serverCertificates.order.mutate({
        ...input,
        agreesToTerms: (agreeToTerms || undefined) as true,
        challengeAddress: address,
        challengePort: port,
        trusted: trust,
        account:
          account === undefined
            ? undefined
            : { id: account, key: readPasswordFile(need(accountKeyFile, 'account-key-file')) },
      });
      print({ done: true }, 'it is being ordered; `sealgate system certificates` shows the progress');
    },
  }),

  'system acme-stop': command({
    summary: 'Stop ACME renewals; the current certificate is used until it expires',
    args: { server },
    options: { reason },
    run: mutate((api) => api.serverCertificates.stopOrdering, 'ACME renewals are stopped', { done: true }),
  }),
};

function formatGateway({ name, state }: Output<'system.machines'>[number]): Lines {
  if (state === null) return `${name}: not responding`;
  const { runLevel, logLevel, mails } = state;
  const [memory, disk] = [state.freeMemoryBytes, state.freeDiskBytes].map((bytes) =>
    Math.floor(bytes / MEGABYTE),
  );
  return [
    `${name} (${state.hostname}, version ${state.version}): ${runLevel ? `${runLevel.level}, since ${formatTime(runLevel.sinceMs)} by ${runLevel.actor}: ${runLevel.reason}` : 'running'}`,
    `messages: ${mails.inLine} being processed, ${mails.fresh} being sent, ${mails.deferred} deferred, ${mails.held} quarantined`,
    `load ${state.load.toFixed(1)} on ${state.processors} processors; free: ${memory} MB of memory, ${disk} MB of disk`,
    logLevel && `log level ${logLevel.level} until ${formatTime(logLevel.untilMs)}`,
    table(state.processes, {
      process: (p) => p.name,
      state: (p) => (p.isUp ? 'ready' : 'down'),
      since: (p) => formatTime(p.sinceMs),
    }),
  ];
}
