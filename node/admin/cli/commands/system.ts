/** `sealgate system`: run levels and processes. Also declares the services that `node/main.ts` starts itself. */

import type { Input, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  option,
  optionalReason,
  reason,
  serviceOptions,
} from '../core/command.ts';
import { formatTime, type Lines, table } from '../core/output.ts';
import { decimal, orNull, serverValidated } from '../core/values.ts';
import { certificateCommands } from './system-certificates.ts';

const MEGABYTE = 1024 * 1024;

const gateway = option('NAME', 'Gateway to act on (default: this one)');

const powerCommand = (action: Input<'system.power'>['action'], summary: string, successMessage: string) =>
  command({
    summary,
    details: 'For the disk image and the Debian package. The gateway first drains for up to 45 seconds.',
    options: { gateway, force: flag('Proceed even if the cluster would lose its majority'), reason },
    async run({ api, print }, input) {
      await api.system.power.mutate({ action, ...input });
      print({ action }, successMessage);
    },
  });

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
    details:
      '`draining` accepts no new mail but delivers what is queued. `stopped` halts SMTP and deliveries. The portal and webmail still accept messages, which wait on the gateway.',
    args: { level: arg(serverValidated(['running', 'draining', 'stopped'])) },
    options: { gateway, reason },
    async run({ api, print }, input) {
      await api.system.setRunLevel.mutate(input);
      print(
        { level: input.level },
        `${input.level}; \`sealgate system\` shows the remaining messages`,
        input.level === 'stopped' &&
          'The portal and webmail still accept messages. Block access to both before a final backup.',
      );
    },
  }),

  'system restart': command({
    summary: 'Restart one process gracefully',
    args: { process: arg(serverValidated<Input<'system.restart'>['process']>('PROCESS')) },
    options: { gateway, reason: optionalReason },
    async run({ api, print }, input) {
      await api.system.restart.mutate(input);
      print({ done: true }, input.process === 'web' ? 'it restarts in a moment' : 'restarted');
    },
  }),

  'system reboot': powerCommand('reboot', 'Reboot the host', 'the host is rebooting'),
  'system shutdown': powerCommand('shutdown', 'Shut down the host', 'the host is shutting down'),

  'system log-level': command({
    summary: 'Change the log level of all processes temporarily',
    args: { level: arg(orNull(serverValidated(['debug', 'info', 'warn', 'error']), 'usual')) },
    options: { minutes: option(decimal, 'Duration (default: 30)'), gateway, reason: optionalReason },
    async run({ api, print }, input) {
      await api.system.setLogLevel.mutate(input);
      print(
        { done: true },
        input.level ? 'set; it reverts automatically' : 'the configured level applies again',
      );
    },
  }),

  ...certificateCommands,
};

function formatGateway({ name, state }: Output<'system.machines'>[number]): Lines {
  if (state === null) return `${name}: not responding`;
  const { runLevel, logLevel, mails: messages } = state;
  const [memory, disk] = [state.freeMemoryBytes, state.freeDiskBytes].map((bytes) =>
    Math.floor(bytes / MEGABYTE),
  );
  const level = runLevel
    ? `${runLevel.level}, since ${formatTime(runLevel.sinceMs)} by ${runLevel.actor}: ${runLevel.reason}`
    : 'running';
  return [
    `${name} (${state.hostname}, version ${state.version}): ${level}`,
    `messages: ${messages.inLine} being processed, ${messages.fresh} being sent, ${messages.deferred} deferred, ${messages.held} quarantined`,
    `load ${state.load.toFixed(1)} on ${state.processors} processors; free: ${memory} MB of memory, ${disk} MB of disk`,
    logLevel && `log level ${logLevel.level} until ${formatTime(logLevel.untilMs)}`,
    table(state.processes, {
      process: (p) => p.name,
      state: (p) => (p.isUp ? 'ready' : 'down'),
      since: (p) => formatTime(p.sinceMs),
    }),
  ];
}
