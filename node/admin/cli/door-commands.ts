/** `sealgate door …`: who may connect and what they may say. */

import type {
  ConnectionRulesChangeResult,
  ConnectionRulesState,
  ConnectionVerdict,
  LimitRow,
  MissedMails,
  RefusedRow,
} from '#node/admin/features/mail/connection-rules/connection-rules-types.ts';
import { readWrittenText } from '#node/platform/config/written-text.ts';
import { CommandFailed } from './admin-client.ts';
import {
  type Command,
  type CommandContext,
  counted,
  needed,
  printable,
  table,
  timeText,
  typedNumber,
  UsageError,
} from './command.ts';

export const doorShow: Command = {
  usage: 'door',
  does: 'prints the connection rules as YAML, for `door set`',
  async run({ admin, print }) {
    const state = await admin.query<ConnectionRulesState>('door.state');
    print(state, [state.source.trimEnd() || '# no rules: whoever reaches a listener may connect']);
    return true;
  },
};

const missedText = ({ peer, listener, rule, refusal, mails, lastAtMs }: MissedMails): string =>
  `${peer} on ${listener}: ${counted(mails, 'mail', 'mails')}, the last ${timeText(lastAtMs)} UTC; the rule "${rule}" would say: ${refusal}`;

export const doorSet: Command = {
  usage: 'door set FILE [--dry-run] [--anyway] --reason TEXT',
  does: 'replaces the connection rules by those of a YAML file; stops if mail of the last 7 days would have been refused, unless `--anyway`',
  options: ['reason'],
  switches: ['dry-run', 'anyway'],
  async run(context) {
    const { admin, print, words, options } = context;
    const [file] = words;
    if (!file) throw new UsageError('a file is needed');
    const dryRun = options['dry-run'] === true;
    const changed = await admin.change<ConnectionRulesChangeResult>('door.setRules', {
      source: readWrittenText(file).text,
      dryRun,
      anyway: options.anyway === true,
      reason: dryRun ? 'dry run' : needed(context, 'reason'),
    });
    const { done, problems, missed } = changed;
    const wrong = problems.map(({ line, path, message }) =>
      printable([`${file}:${line ?? '?'}`, path, message].filter(Boolean).join(': ')),
    );
    const lines = missed.length === 0 ? [] : ['These mails of the last 7 days would have been refused:'];
    lines.push(...missed.map((one) => `  ${printable(missedText(one))}`));
    if (!done && missed.length > 0 && !dryRun)
      lines.push('Nothing was changed. To set the rules, add --anyway.');
    if (done) lines.push('done; the rules count within a second');
    else if (wrong.length + missed.length === 0) lines.push('no problem was found');
    print(changed, [...wrong, ...lines]);
    return done || (wrong.length === 0 && missed.length === 0);
  },
};

const STEPS: Readonly<Record<ConnectionVerdict['steps'][number]['step'], string>> = {
  connect: 'connection',
  encryption: 'encryption',
  sender: 'sender',
  recipient: 'recipient',
};
const CHECKS: Readonly<Record<ConnectionVerdict['dns'][number]['check'], string>> = {
  peerName: 'whether the address has a name that leads back to it',
  heloName: 'whether the name given with EHLO exists',
  senderDomain: "whether the sender's domain can receive mail",
  recipientDomain: "whether the recipient's domain can receive mail",
};

function answerLines({ listener, zone, rule, steps, dns }: ConnectionVerdict): string[] {
  const name = rule ? `the rule "${rule.name}" decides` : 'no rule fits';
  return [
    `${listener} (${zone}): ${name}`,
    ...steps.map(({ step, refusal }) => `  ${STEPS[step]}: ${refusal ? `refused, ${refusal}` : 'taken'}`),
    ...dns.map(
      ({ check, then }) => `  DNS is asked ${CHECKS[check]}; if not: ${then === 'later' ? '450' : '550'}`,
    ),
  ].map(printable);
}

export const doorExplain: Command = {
  usage:
    'door explain --peer ADDRESS [--listener NAME] [--from ADDRESS] [--to ADDRESS] [--port NUMBER] [--local ADDRESS] [--tls] [--file FILE]',
  does: 'which connection rule fits a client and what it would be told; `--from "<>"` for a report; `--file`: by rules that are not set',
  options: ['peer', 'listener', 'from', 'to', 'port', 'local', 'file'],
  switches: ['tls'],
  async run(context) {
    const { admin, print, options } = context;
    const text = (name: string): string | undefined =>
      typeof options[name] === 'string' ? options[name] : undefined;
    const [port, file, from] = [text('port'), text('file'), text('from')];
    const answers = await admin.change<readonly ConnectionVerdict[]>('door.explain', {
      peer: needed(context, 'peer'),
      listener: text('listener'),
      localAddress: text('local'),
      ...(port !== undefined && { localPort: Number(port) }),
      ...(from !== undefined && { sender: from === '<>' ? '' : from }),
      recipient: text('to'),
      isSecure: options.tls === true,
      ...(file !== undefined && { source: readWrittenText(file).text }),
    });
    print(answers, answers.flatMap(answerLines));
    return true;
  },
};

export const doorRefused: Command = {
  usage: 'door refused',
  does: 'the last connections, commands and mails that this gateway refused, with the rule that did it',
  async run({ admin, print }) {
    const rows = await admin.query<readonly RefusedRow[]>('door.refused');
    const cells = rows.map(({ atMs, peer, listener, sender, recipient, reply, rule }) => {
      return [timeText(atMs), peer, listener, sender, recipient, reply, rule ?? '-'];
    });
    print(rows, table(['at', 'client', 'listener', 'sender or command', 'recipient', 'told', 'rule'], cells));
    return true;
  },
};

/** Not NaN, which would travel as null and set the default. */
function numberIn(text: string): number {
  if (!/^\d+(\.\d+)?$/.test(text))
    throw new UsageError(`${text} is not a number; \`default\`: as sealgate.yaml has it`);
  return typedNumber(text);
}

/** Options of `set-limits`: the name of the limit, and how its value is written. */
const LIMITS = {
  'size-mb': ['sizeBytesMax', (text: string) => numberIn(text) * 1024 * 1024],
  recipients: ['recipientsMax', numberIn],
  connections: ['connectionsMax', numberIn],
  'connections-per-client': ['connectionsPerPeerMax', numberIn],
  'idle-seconds': ['idleTimeoutMs', (text: string) => numberIn(text) * 1000],
  hops: ['receivedLinesMax', numberIn],
  'session-log': ['sessionLog', (text: string) => text],
} as const;
const DNS = {
  'dns-client': 'peerName',
  'dns-helo': 'heloName',
  'dns-sender': 'senderDomain',
  'dns-recipient': 'recipientDomain',
} as const;

const optionOf = (name: LimitRow['name']): string =>
  Object.entries(LIMITS).find(([, [limit]]) => limit === name)?.[0] ?? 'dns-*';

export const valueText = (value: LimitRow['value']): string =>
  typeof value === 'object' && value !== null
    ? Object.entries(value)
        .map(([check, then]) => `${check}: ${then}`)
        .join(', ')
    : String(value ?? '-');

export const doorLimits: Command = {
  usage: 'door limits',
  does: 'the limits for all connections, and whether the log or sealgate.yaml says so',
  async run({ admin, print }) {
    const { limits } = await admin.query<ConnectionRulesState>('door.state');
    const cells = limits.map(({ name, value, from, inSettings }) => [
      name,
      valueText(value),
      from === 'log' ? 'the log' : 'sealgate.yaml',
      valueText(inSettings),
      `--${optionOf(name)}`,
    ]);
    print(limits, table(['limit', 'counts', 'says', 'in sealgate.yaml', 'to change'], cells));
    return true;
  },
};

export const doorSetLimits: Command = {
  usage: `door set-limits ${[...Object.keys(LIMITS), ...Object.keys(DNS)].map((name) => `[--${name} VALUE]`).join(' ')} --reason TEXT`,
  does: 'changes limits for all connections without a restart; `default`: as sealgate.yaml has it. DNS: off, later or refuse. Session log: none, sessions or commands',
  options: [...Object.keys(LIMITS), ...Object.keys(DNS), 'reason'],
  async run(context) {
    const given = (name: string): string | undefined =>
      typeof context.options[name] === 'string' ? context.options[name] : undefined;
    const limits: Record<string, unknown> = {};
    for (const [option, [name, read]] of Object.entries(LIMITS)) {
      const text = given(option);
      if (text !== undefined) limits[name] = text === 'default' ? null : read(text);
    }
    limits.dns = await dnsChange(context, given);
    if (Object.values(limits).every((value) => value === undefined))
      throw new UsageError('no limit is given');
    await context.admin.change('door.setLimits', { limits, reason: needed(context, 'reason') });
    context.print({ done: true }, ['done; the limits count within a second']);
    return true;
  },
};

async function dnsChange(
  { admin }: CommandContext,
  given: (name: string) => string | undefined,
): Promise<object | undefined> {
  const changes = Object.entries(DNS).flatMap(([option, check]) => {
    const then = given(option);
    if (then === undefined) return [];
    if (!['off', 'later', 'refuse', 'default'].includes(then)) {
      throw new CommandFailed(`--${option} is one of off, later, refuse`);
    }
    return [[check, then === 'default' ? 'off' : then] as const];
  });
  if (changes.length === 0) return undefined;
  const { limits } = await admin.query<ConnectionRulesState>('door.state');
  const now = limits.find(({ name }) => name === 'dns')?.value;
  return { ...(typeof now === 'object' ? now : {}), ...Object.fromEntries(changes) };
}
