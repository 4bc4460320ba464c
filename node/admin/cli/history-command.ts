/** `sealgate audit history`: all that happened to one certificate, key, person, rule or operator. */
import { lineDifference } from '#node/admin/audit/line-difference.ts';
import { ENTITY_KINDS, type HistoryRow } from '#node/admin/features/audit/log/audit-types.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, table, timeText, UsageError } from './command.ts';

export const auditHistory: Command = {
  usage: `audit history ${ENTITY_KINDS.join('|')} NAME [--organisation NAME]`,
  does: 'all that happened to one of them: who, when and why; a rule line by line, through all published books',
  options: ['organisation'],
  async run({ admin, words: [kind, id], options: { organisation }, print }) {
    const of = ENTITY_KINDS.find((one) => one === kind);
    if (!of || !id)
      throw new UsageError(`one of ${ENTITY_KINDS.join(', ')} is needed, and its name, address or id`);
    const rows = await admin.query<HistoryRow[]>('audit.history', { of, id, organisation });
    if (rows.length === 0)
      throw new CommandFailed(`The log knows no such ${of}. Write its whole name, address or id.`);
    const cells = rows.map((r) => [r.position, timeText(r.atMs), eventText(r), r.actor, r.reason]);
    const [head = '', ...lines] = table(['position', 'at', 'event', 'who', 'why'], cells);
    print(rows, [head, ...rows.flatMap((row, index) => [lines[index] ?? '', ...ruleLines(row)])]);
    return true;
  },
};

const eventText = ({ kind, rule }: HistoryRow): string =>
  rule ? `${rule.kind}${rule.place > 0 ? `, place ${rule.place}` : ''}` : kind;

const ruleLines = ({ rule }: HistoryRow): string[] =>
  lineDifference(rule?.before ?? '', rule?.after ?? '').map(
    ({ kind, text }) => `    ${kind === 'added' ? '+' : '-'} ${text}`,
  );
