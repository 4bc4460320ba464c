/** `sealgate audit …`: export the log, verify an export without any gateway, read it as an auditor. */
import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exportLog } from '#node/admin/audit/export-log.ts';
import { recordDisclosure } from '#node/admin/audit/record-disclosure.ts';
import type { AuditReport } from '#node/admin/audit/verify-export.ts';
import type { AuditService } from '#node/admin/features/audit/log/audit-service.ts';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { withLedger } from './audit-history.ts';
import {
  type Command,
  type CommandContext,
  counted,
  printable,
  table,
  timeText,
  UsageError,
} from './command.ts';
import { followedPages, printRows } from './list-options.ts';
import { momentOrAge } from './written-time.ts';

const ROWS = 100;

type EventsPage = Awaited<ReturnType<AuditService['events']>>;

export const auditList: Command = {
  usage: 'audit [--search TEXT] [--actor TEXT] [--kind EVENT] [--from TIME] [--to TIME] [--all]',
  does: 'the newest events: who changed what, when and why',
  options: ['search', 'actor', 'kind', 'from', 'to'],
  switches: ['all'],
  async run(context) {
    const { admin, options } = context;
    const timeOf = (name: string): number | null =>
      options[name] === undefined ? null : momentOrAge(name, String(options[name]), Date.now());
    const { search, actor, kind } = options;
    const asked = { search, actor, kind, fromMs: timeOf('from'), toMs: timeOf('to') };
    // One answer looks at a part of a long log only.
    const { rows, isCut } = await followedPages(context, ROWS, (before, wanted) =>
      admin.query<EventsPage>('audit.events', { ...asked, before, limit: Math.min(wanted, ROWS) }),
    );
    const cells = rows.map((r) => [r.position, timeText(r.atMs), r.kind, aboutText(r), r.actor, r.reason]);
    const gaps = isCut ? [`the newest ${rows.length}; --all lists all`] : [];
    printRows(context, rows, table(['position', 'at', 'event', 'about', 'who', 'why'], cells), gaps);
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
  usage: 'audit export FILE [--reason TEXT]',
  does: 'writes the whole log to a file, signed, so that others can check it; that is recorded',
  options: ['reason'],
  async run(context) {
    const [file] = context.words;
    if (!file) throw new UsageError('a file is needed');
    await recordExport(context);
    const done = await withLedger(context, (ledger) => exportLog(ledger, file));
    context.print(done, [
      `${done.events} events written to ${file}`,
      `signed ${timeText(done.exportedAtMs)}, newest event ${done.head}`,
    ]);
    return true;
  },
};

/** By the management, which knows operators. A damaged log may keep that from starting: then the export is needed most. */
async function recordExport(context: CommandContext): Promise<void> {
  const { admin, layout, options } = context;
  const reason = String(options.reason ?? '');
  if (options.operator !== undefined || (await isListening({ path: layout.webSocket }))) {
    await admin.change('logExport.begin', { reason });
    return;
  }
  const meta = { requestId: randomUUID(), actor: 'cli', reason: printable(reason), atMs: Date.now() };
  await withLedger(context, async (ledger) => {
    await ledger.identity(); // Without a ledger nothing is exported, so nothing is to be recorded.
    await recordDisclosure(
      { ledger, layout },
      { type: 'DataExported', what: 'logExport.begin', about: '' },
      meta,
    );
  });
}

export const auditVerify: Command = {
  usage: 'audit verify FILE [--stamp-roots FILE] [--stamps-to FOLDER]',
  does: 'checks such a file, also without a gateway: is the log complete and unchanged? exit code 1 if not',
  options: ['stamp-roots', 'stamps-to'],
  async run({ print, words, options }) {
    const [file] = words;
    if (!file) throw new UsageError('a file is needed');
    const { 'stamp-roots': roots, 'stamps-to': folder } = options;
    const { verifyExport } = await import('#node/admin/audit/verify-export.ts');
    const report = await verifyExport(file, {
      ...(typeof roots === 'string' && { roots: await rootsIn(roots) }),
      onStamp(position, text, token) {
        if (typeof folder !== 'string') return;
        mkdirSync(folder, { recursive: true });
        writeFileSync(join(folder, `${position}.txt`), text);
        writeFileSync(join(folder, `${position}.tst`), token);
      },
    });
    print(report, verdictLines(report));
    return report.ok;
  },
};

async function rootsIn(file: string): Promise<X509Certificate[]> {
  const { certificatesInFile } = await import('#node/formats/crypto/certificate-file.ts');
  const roots = certificatesInFile(readFileSync(file));
  if (roots.length === 0) throw new UsageError(`--stamp-roots: ${file} contains no certificate`);
  return roots;
}

function verdictLines(report: AuditReport): string[] {
  const { firstWrong, events, checkpoints, exportedAtMs, clusterId } = report;
  const found = `${events} events and ${checkpoints} checkpoints are right`;
  if (firstWrong) {
    const { position, line, problem } = firstWrong;
    const where = position === '0' ? 'the header' : `position ${position}`;
    return [
      `DAMAGED OR CHANGED: ${where} (line ${line}): ${problem}`,
      `before it ${found}`,
      ...signerLines(report),
    ];
  }
  return [
    `complete and unchanged: ${found}, none is missing up to the export of ${timeText(exportedAtMs)}`,
    `log ${clusterId}`,
    ...stampLines(report),
    ...signerLines(report),
  ];
}

export const signerLines = ({ keys }: AuditReport): string[] => [
  ...keys.map(({ node, fingerprint }) => `signed by ${node}, key ${fingerprint}`),
  'Compare the key with what the gateway itself shows: sealgate audit key',
];

function stampLines({ stamps: { count, last, authorities, areTrusted } }: AuditReport): string[] {
  if (last === null) return areTrusted ? ['it has no time stamp'] : [];
  return [
    `${counted(count, 'time stamp', 'time stamps')}; the last says that events 1 to ${last.position} existed at ${timeText(last.atMs)}`,
    ...authorities.map(({ name, fingerprint }) => `stamped by ${name}, certificate ${fingerprint}`),
    areTrusted
      ? 'the given authorities stand for all stamps'
      : 'Who stamped was NOT checked: give the roots that you trust with --stamp-roots FILE',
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
