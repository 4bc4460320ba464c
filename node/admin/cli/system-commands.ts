/** `sealgate system …`: the machines, their run level, restart of a process, the log level. */
import type { MachineRow } from '#node/admin/features/system/host/system-types.ts';
import {
  type Command,
  type CommandContext,
  needed,
  table,
  timeText,
  typedNumber,
  UsageError,
} from './command.ts';

const MEGABYTE = 1024 * 1024;

function wordOf({ words: [word] }: CommandContext, what: string): string {
  if (!word) throw new UsageError(`${what} is needed`);
  return word;
}

function linesOf({ name, state }: MachineRow): string[] {
  if (state === null) return [`${name}: does not answer`, ''];
  const { runLevel, logLevel, mails } = state;
  const set = runLevel
    ? `, since ${timeText(runLevel.sinceMs)} by ${runLevel.actor}: ${runLevel.reason}`
    : '';
  const [memory, disk] = [state.freeMemoryBytes, state.freeDiskBytes].map((bytes) =>
    Math.floor(bytes / MEGABYTE),
  );
  return [
    `${name} (${state.hostname}, version ${state.version}): ${runLevel?.level ?? 'running'}${set}`,
    `mails: ${mails.inLine} in the line, ${mails.fresh} being sent, ${mails.deferred} deferred, ${mails.held} held`,
    `load ${state.load.toFixed(1)} on ${state.processors} processors; free: ${memory} MB of memory, ${disk} MB of disk`,
    ...(logLevel ? [`log level ${logLevel.level} until ${timeText(logLevel.untilMs)}`] : []),
    ...table(
      ['process', 'state', 'since'],
      state.processes.map((one) => [one.name, one.isUp ? 'ready' : 'down', timeText(one.sinceMs)]),
    ),
    '',
  ];
}

export const SYSTEM_COMMANDS: Readonly<Record<string, Command>> = {
  system: {
    usage: 'system',
    does: 'each gateway: run level, the mails that it still has, load, processes',
    async run({ admin, print }) {
      const rows = await admin.query<readonly MachineRow[]>('system.machines');
      print(rows, rows.flatMap(linesOf).slice(0, -1));
      return rows.every(({ state }) => state !== null);
    },
  },
  'system level': {
    usage: 'system level running|draining|stopped [--gateway NAME] --reason TEXT',
    does: 'draining: takes no new mail and delivers what it has; stopped: no mail moves. It holds over a restart',
    options: ['gateway', 'reason'],
    async run(context) {
      const level = wordOf(context, 'the run level');
      const { gateway } = context.options;
      await context.admin.change('system.setRunLevel', { level, gateway, reason: needed(context, 'reason') });
      context.print({ level }, [`${level}; \`sealgate system\` shows the mails that are left`]);
      return true;
    },
  },
  'system restart': {
    usage: 'system restart PROCESS [--gateway NAME] --reason TEXT',
    does: 'stops one process cleanly, and starts it again',
    options: ['gateway', 'reason'],
    async run(context) {
      const process = wordOf(context, 'the name of the process');
      const { gateway } = context.options;
      await context.admin.change('system.restart', { process, gateway, reason: needed(context, 'reason') });
      context.print({ done: true }, [process === 'web' ? 'it restarts in a moment' : 'restarted']);
      return true;
    },
  },
  'system log-level': {
    usage: 'system log-level debug|info|warn|error|usual [--minutes NUMBER] [--gateway NAME] [--reason TEXT]',
    does: 'how much all processes write into their log, for 30 minutes or as long as given',
    options: ['minutes', 'gateway', 'reason'],
    async run(context) {
      const word = wordOf(context, 'the log level');
      const { gateway, minutes, reason } = context.options;
      const level = word === 'usual' ? null : word;
      const time = minutes === undefined ? {} : { minutes: typedNumber(minutes) };
      await context.admin.change('system.setLogLevel', { level, gateway, reason, ...time });
      context.print({ done: true }, [level ? 'set; it goes back by itself' : 'the usual level holds again']);
      return true;
    },
  },
};
