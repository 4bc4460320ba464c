/** `sealgate config …`: what `sealgate.yaml` says, and changes that the running gateway takes up. */
import { setTimeout as wait } from 'node:timers/promises';
import type { ChangedEntry } from '#domain/admin/setup/settings-record.ts';
import type {
  SettingsOutcome,
  SettingsPreview,
  SettingsState,
  WantedEntry,
} from '#node/admin/features/system/settings/settings-types.ts';
import { readWrittenText } from '#node/platform/config/written-text.ts';
import { type AdminClient, CommandFailed } from './admin-client.ts';
import { type Command, type CommandContext, needed, UsageError } from './command.ts';

const POLL_MS = 250;
const RESTART_MS_MAX = 300_000; // A minute to start, twice, and the time to stop.

const marked = (mark: string, text: string): string[] =>
  (text || '(none)').split('\n').map((line) => `${mark} ${line}`);

export const differenceLines = (difference: readonly ChangedEntry[]): string[] =>
  difference.flatMap(({ name, before, after }) => [name, ...marked('  -', before), ...marked('  +', after)]);

/** Waits for the restart of the process that answers here. */
export async function ended(admin: AdminClient, outcome: SettingsOutcome): Promise<SettingsOutcome> {
  if (outcome.kind !== 'restarting') return outcome;
  for (const untilMs = performance.now() + RESTART_MS_MAX; performance.now() < untilMs; await wait(POLL_MS)) {
    const state = await admin.query<SettingsState>('settings.state').catch(() => null);
    if (state === null || state.isRestarting) continue;
    const problem = state.last?.problem ?? '';
    return { kind: problem === '' ? 'in-force' : 'put-back', problem };
  }
  throw new CommandFailed('The gateway has not come back. Look at its log: journalctl -u sealgate');
}

export function outcomeText({ kind, problem }: SettingsOutcome): string {
  if (kind === 'put-back')
    return `The gateway did not come up with it; sealgate.yaml is as before.\n${problem}`;
  if (kind === 'written') return `sealgate.yaml is written. ${problem}`;
  return kind === 'unchanged' ? 'sealgate.yaml says this already' : 'done; the gateway runs with it';
}

const configShow: Command = {
  usage: 'config [NAME]',
  does: 'the entries of sealgate.yaml with their defaults, and who may change each; with a name, its value',
  async run({ admin, print, words: [wanted] }) {
    const state = await admin.query<SettingsState>('settings.state');
    if (state.problem !== null) throw new CommandFailed(state.problem);
    if (wanted !== undefined) {
      const entry = state.entries.find(({ name }) => name === wanted);
      if (!entry) throw new UsageError(`${wanted}: there is no such entry`);
      print(entry, [entry.value]);
      return true;
    }
    const lines = state.entries.flatMap(({ name, value, isWritten, keeper }) => {
      const who = keeper === null ? 'on the machine only' : `${keeper} operator`;
      const waits = state.pending.includes(name) ? ['not taken up yet'] : [];
      const note = `# ${[who, ...(isWritten ? [] : ['default']), ...waits].join(', ')}`;
      return /\n|^- |: /.test(value)
        ? [`${name}:  ${note}`, ...marked(' ', value)]
        : [`${name}: ${value}  ${note}`];
    });
    print(state, [`# ${state.file}`, ...lines]);
    return true;
  },
};

async function changeEntry(context: CommandContext, entry: WantedEntry): Promise<boolean> {
  const { admin, print, options } = context;
  const entries = [entry];
  const { difference, version } = await admin.change<SettingsPreview>('settings.preview', { entries });
  if (options['dry-run']) {
    print({ difference }, difference.length > 0 ? differenceLines(difference) : ['nothing would change']);
    return true;
  }
  const change = { entries, version, reason: needed(context, 'reason') };
  const state = await admin.query<SettingsState>('settings.state');
  const isNetwork = state.entries.find(({ name }) => name === entry.name)?.keeper === 'network';
  const procedure = isNetwork ? 'settings.changeNetwork' : 'settings.changeSystem';
  const outcome = await ended(admin, await admin.change<SettingsOutcome>(procedure, change));
  print({ difference, ...outcome }, [...differenceLines(difference), outcomeText(outcome)]);
  return outcome.kind !== 'put-back';
}

const configSet: Command = {
  usage: 'config set NAME [VALUE] [--file FILE] [--dry-run] --reason TEXT',
  does: 'changes an entry of sealgate.yaml to a YAML value, and restarts what reads it; undone if the gateway does not come up',
  options: ['file', 'reason'],
  switches: ['dry-run'],
  run(context) {
    const [name, typed] = context.words;
    const { file } = context.options;
    if (name === undefined || (typed === undefined) === (file === undefined))
      throw new UsageError('a name is needed, and a value or --file');
    return changeEntry(context, { name, value: typed ?? readWrittenText(String(file)).text });
  },
};

const configUnset: Command = {
  usage: 'config unset NAME [--dry-run] --reason TEXT',
  does: 'takes an entry out of sealgate.yaml, so that its default holds',
  options: ['reason'],
  switches: ['dry-run'],
  run(context) {
    const [name] = context.words;
    if (name === undefined) throw new UsageError('a name is needed');
    return changeEntry(context, { name, value: null });
  },
};

export const SETTINGS_COMMANDS: Readonly<Record<string, Command>> = {
  config: configShow,
  'config set': configSet,
  'config unset': configUnset,
};
