/** `sealgate audit …`: export the log, verify an export without any gateway, read it as an auditor. */

import { createHash } from 'node:crypto';
import { exportLog } from '#node/audit/export-log.ts';
import { type AuditReport, verifyExport } from '#node/audit/verify-export.ts';
import type { AuditPort, AuditRow } from '#node/web/audit/audit-port.ts';
import { withLedger } from './audit-history.ts';
import { type Command, table, timeText, UsageError } from './command.ts';
import { momentOrAge } from './written-time.ts';

const ROWS = 100;

type EventsPage = Awaited<ReturnType<AuditPort['events']>>;

export const auditList: Command = {
  usage: 'audit [--search TEXT] [--actor TEXT] [--kind EVENT] [--from TIME] [--to TIME]',
  does: 'the newest events: who changed what, when and why',
  options: ['search', 'actor', 'kind', 'from', 'to'],
  async run({ admin, print, options }) {
    const timeOf = (name: string): number | null =>
      options[name] === undefined ? null : momentOrAge(name, String(options[name]), Date.now());
    const { search, actor, kind } = options;
    const asked = { search, actor, kind, fromMs: timeOf('from'), toMs: timeOf('to') };
    const rows: AuditRow[] = [];
    let before: string | null = null;
    do {
      // One answer looks at a part of a long log only.
      const page: EventsPage = await admin.query('audit.events', {
        ...asked,
        before,
        limit: ROWS - rows.length,
      });
      rows.push(...page.rows);
      before = page.next;
    } while (before !== null && rows.length < ROWS);
    const cells = rows.map((r) => [r.position, timeText(r.atMs), r.kind, aboutText(r), r.actor, r.reason]);
    print(rows, table(['position', 'at', 'event', 'about', 'who', 'why'], cells));
    return true;
  },
};

const ID_CHARS = 18; // Enough for `certs show`.

/** `certificate/3fa94c… bob@partner.example`: the whole stream is in the JSON. */
const aboutText = ({ stream, name }: AuditRow): string => {
  if (name === '') return stream;
  const [kind = '', id = ''] = stream.split('/');
  return `${kind}/${id.slice(0, ID_CHARS)} ${name}`;
};

export const auditExport: Command = {
  usage: 'audit export FILE',
  does: 'writes the whole log to a file, signed, so that others can check it',
  async run(context) {
    const [file] = context.words;
    if (!file) throw new UsageError('a file is needed');
    const done = await withLedger(context, (ledger) => exportLog(ledger, file));
    context.print(done, [
      `${done.events} events written to ${file}`,
      `signed ${timeText(done.exportedAtMs)}, newest event ${done.head}`,
    ]);
    return true;
  },
};

export const auditVerify: Command = {
  usage: 'audit verify FILE',
  does: 'checks such a file, also without a gateway: is the log complete and unchanged? exit code 1 if not',
  async run({ print, words }) {
    const [file] = words;
    if (!file) throw new UsageError('a file is needed');
    const report = await verifyExport(file);
    print(report, verdictLines(report));
    return report.ok;
  },
};

function verdictLines({
  firstWrong,
  events,
  checkpoints,
  exportedAtMs,
  clusterId,
  keys,
}: AuditReport): string[] {
  const found = `${events} events and ${checkpoints} checkpoints are right`;
  const signers = keys.map(({ node, fingerprint }) => `signed by ${node}, key ${fingerprint}`);
  if (firstWrong) {
    const { position, line, problem } = firstWrong;
    const where = position === '0' ? 'the header' : `position ${position}`;
    return [`DAMAGED OR CHANGED: ${where} (line ${line}): ${problem}`, `before it ${found}`, ...signers];
  }
  return [
    `complete and unchanged: ${found}, none is missing up to the export of ${timeText(exportedAtMs)}`,
    `log ${clusterId}`,
    ...signers,
    'Compare the key with what the gateway itself shows: sealgate audit key',
  ];
}

export const auditKey: Command = {
  usage: 'audit key',
  does: 'shows the key that this gateway signs its log with; keep a copy apart from the exported files',
  async run(context) {
    const { node, publicKey, clusterId } = await withLedger(context, (ledger) => ledger.identity());
    const fingerprint = createHash('sha256').update(publicKey).digest('hex');
    context.print({ node, clusterId, publicKey: Buffer.from(publicKey).toString('base64url'), fingerprint }, [
      `${node}, key ${fingerprint}`,
      `log ${clusterId}`,
    ]);
    return true;
  },
};
