/** `sealgate policy explain`: the dry run of a mail, which is a file or is stated by options. */
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { writtenAddresses } from '#domain/formats/address/written-addresses.ts';
import type { DryRunDecision } from '#node/admin/features/policy/rules/policy-types.ts';
import { CommandFailed } from './admin-client.ts';
import { askedRuleLines } from './asked-rule-lines.ts';
import { type Command, type CommandContext, needed, printable, typedNumber, UsageError } from './command.ts';
import { plainWords } from './plain-words.ts';
import { whose } from './policy-commands.ts';

const FILE_BYTES_MAX = 10 * 1024 * 1024; // The gateway takes no more in a request.
/** What a message file says by itself. */
const STATED = [
  'subject',
  'size',
  'priority',
  'sensitivity',
  'header',
  'attachment',
  'encrypted',
  'signed',
  'calendar',
] as const;

export const policyExplain: Command = {
  usage:
    'policy explain --sender ADDRESS --recipient ADDRESS [--subject TEXT] [--size OCTETS] [--priority high|low]' +
    ' [--sensitivity WORD] [--header "NAME: VALUE"] [--attachment NAME] [--encrypted] [--signed] [--calendar]' +
    ' | --mail FILE' +
    ' [--zone inside|outside] [--listener NAME] [--device NAME] [--tls] [--at TIME] [--draft] [--organisation NAME]',
  does: 'says what would happen to such a mail, or to a message file (`-`: standard input), and why; sends nothing',
  options: [
    ...[
      'mail',
      'sender',
      'recipient',
      'subject',
      'zone',
      'listener',
      'device',
      'size',
      'priority',
      'sensitivity',
    ],
    ...['header', 'attachment', 'at', 'organisation'],
  ],
  switches: ['draft', 'encrypted', 'signed', 'calendar', 'tls'],
  async run(context) {
    const { admin, options, print } = context;
    const zone = String(options.zone ?? 'inside');
    const way = {
      ...{ zone, listener: String(options.listener ?? zone), tls: options.tls === true },
      ...(typeof options.device === 'string' && { device: options.device }),
      ...(typeof options.at === 'string' && { receivedAtMs: givenTime(options.at) }),
    };
    const book = options.draft ? 'draft' : 'published';
    const decisions =
      typeof options.mail === 'string'
        ? await admin.change<DryRunDecision[]>('policy.explainFile', {
            ...whose(context),
            book,
            file: { ...way, ...(await givenFile(context, options.mail)) },
          })
        : await admin.change<DryRunDecision[]>('policy.explain', {
            ...whose(context),
            book,
            mail: { ...way, ...statedMail(context) },
          });
    print(
      decisions,
      decisions.flatMap((d) => [
        `${d.recipient} (${d.direction}): ${plainWords(d.result)}`,
        `  rule: ${d.rule ?? 'none'}`,
        ...d.actions.map((a) => `  ${plainWords(a)}`),
        ...d.copies.flatMap(copyLines),
        ...d.reasons.flatMap((r) => askedRuleLines({ ...r, holds: r.matched })),
      ]),
    );
    return true;
  },
};

function copyLines({
  deliverTo,
  result,
  encryptsWith,
  signsWith,
  header,
}: DryRunDecision['copies'][number]): string[] {
  const key = (word: string, used: typeof signsWith): string[] =>
    used ? [`    ${word} ${[used.name, used.issuer, used.fingerprint].filter(Boolean).join(', ')}`] : [];
  return [
    `  → ${deliverTo}: ${plainWords(result)}`,
    ...key('encrypted for', encryptsWith),
    ...key('signed by', signsWith),
    ...(header ?? []).map(({ name, value }) => printable(`    | ${name}: ${value}`)),
  ];
}

/** `--sender` and `--recipient` say who is in the envelope; without them the mail does. */
async function givenFile({ options }: CommandContext, file: string): Promise<object> {
  const surplus = STATED.find((name) => options[name] !== undefined);
  if (surplus) throw new UsageError(`--${surplus}: with --mail the file says it`);
  const bytes = file === '-' ? await buffer(process.stdin) : readFileSync(file);
  if (bytes.length > FILE_BYTES_MAX) throw new CommandFailed(`${file}: larger than 10 MB`);
  return {
    sender: String(options.sender ?? ''),
    recipients: writtenAddresses(String(options.recipient ?? '')),
    base64: bytes.toString('base64'),
  };
}

function statedMail(context: CommandContext): object {
  const { options } = context;
  const field = (name: string, value: string | boolean | undefined): object[] =>
    typeof value === 'string' ? [{ name, value }] : [];
  return {
    sender: needed(context, 'sender'),
    recipients: writtenAddresses(needed(context, 'recipient')),
    subject: String(options.subject ?? ''),
    sizeBytes: typedNumber(options.size ?? 10_000),
    encrypted: options.encrypted === true,
    signed: options.signed === true,
    calendar: options.calendar === true,
    headers: [
      ...field('Importance', options.priority),
      ...field('Sensitivity', options.sensitivity),
      ...givenField(options.header),
    ],
    attachments: typeof options.attachment === 'string' ? [{ name: options.attachment, type: '' }] : [],
  };
}

/** With its zone: a time without one is another on each machine. */
function givenTime(written: string): number {
  const ms = /(?:Z|[+-]\d\d:\d\d)$/.test(written) ? Date.parse(written) : Number.NaN;
  if (Number.isNaN(ms)) throw new UsageError('--at: write it as 2026-12-24T18:00:00+01:00');
  return ms;
}

function givenField(written: string | boolean | undefined): object[] {
  if (typeof written !== 'string') return [];
  const [, name, value] = /^([^\s:]+):\s*(.*)$/.exec(written) ?? [];
  if (name === undefined) throw new UsageError(`--header: write it as "X-Example: value"`);
  return [{ name, value }];
}
