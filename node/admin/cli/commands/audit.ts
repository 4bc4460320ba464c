/** `sealgate audit`: search, export and verify the audit log. */

import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VerifiedErasure } from '#node/admin/audit/erasure-proof.ts';
import { EVENT_CATEGORIES } from '#node/admin/audit/event-category.ts';
import type { MissingEvents } from '#node/admin/audit/export-format.ts';
import type { AuditReport } from '#node/admin/audit/verify-export.ts';
import { CommandFailed, nullIfFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import { ENTITY_KINDS } from '#node/admin/features/audit/log/audit-types.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  option,
  optionalReason,
  reasonRequired,
  required,
  requireOption,
  UsageError,
  type ValueType,
  variadicArg,
} from '../core/command.ts';
import { withLedger } from '../core/ledger.ts';
import { EVENT_COLUMNS, formatTime, indent, type Lines, plural, printable, table } from '../core/output.ts';
import { ALL_HINT, all, followCursor, printRows } from '../core/paging.ts';
import { pointInTimeValue } from '../core/point-in-time.ts';
import { describeSystemUser } from '../core/system-user.ts';
import { digits, oneOf, orNull, timeOrAge } from '../core/values.ts';
import { organisation } from './policy-explain.ts';

const PAGE_SIZE = 100;
const ID_LENGTH = 18; // Enough for `certs show`.

const stampRootsOption = option('FILE', 'Root certificates that you trust for timestamps');

/** Also accepts the forms in which OpenSSL, Windows and browsers show it. */
const sha256Fingerprint: ValueType<string> = {
  placeholder: 'SHA256',
  parse(text, label) {
    const hex = text.replace(/^.*=|[\s:\p{Cf}]/gu, '').toLowerCase();
    if (!/^[0-9a-f]{64}$/.test(hex))
      throw new UsageError(`${label}: expected a SHA-256 fingerprint of 64 hex digits`);
    return hex;
  },
};

export const commands: Commands = {
  'audit list': command({
    summary: 'List recent events: who changed what, when and why',
    supportsAt: true,
    options: {
      search: option('TEXT', 'Only events that contain this text'),
      actor: option('TEXT', 'Only events caused by this operator'),
      kind: option('EVENT', 'Only events of this type'),
      category: option(
        oneOf(EVENT_CATEGORIES),
        'Only changes by people, sign-ins, trace searches or system events',
      ),
      from: option(timeOrAge, 'Start of the period: a time, or an age such as 2d'),
      to: option(timeOrAge, 'End of the period'),
      all,
    },
    async run(context, { from: fromMs = null, to: toMs = null, all, ...filters }) {
      // Each request scans only a part of a long log.
      const { rows, isTruncated } = await followCursor(all ? Infinity : PAGE_SIZE, (before, remaining) =>
        context.api.audit.events.query({
          ...filters,
          fromMs,
          toMs,
          before,
          limit: Math.min(remaining, PAGE_SIZE),
        }),
      );
      const { actor, reason, ...columns } = EVENT_COLUMNS;
      const lines = table(rows, { ...columns, subject: formatSubject, actor, reason });
      // The list of missing events does not exist for a past state, and an organisation's operator may not see it.
      const missing =
        context.asOfMs === undefined ? await context.api.logExport.missing.query().catch(nullIfFailed) : null;
      printRows(context, rows, lines, [
        ...(isTruncated ? [`the newest ${rows.length}; ${ALL_HINT}`] : []),
        ...(missing ?? []).map((item) => `not included: ${describeMissing(item)}`),
      ]);
    },
  }),

  'audit history': command({
    summary: 'Show the history of one certificate, key, user, rule or operator',
    details: 'Rules are compared line by line across all published versions.',
    args: { kind: arg(oneOf(ENTITY_KINDS)), id: arg('NAME') },
    options: { organisation },
    supportsAt: true,
    async run({ api, print }, { kind, id, organisation }) {
      const rows = await api.audit.history.query({ of: kind, id, organisation });
      if (rows.length === 0)
        throw new CommandFailed(`The log contains no such ${kind}. Give its full name, address or ID.`);
      const { diffLines } = await import('../core/diff-lines.ts');
      const [heading, ...lines] = table(rows, {
        ...EVENT_COLUMNS,
        event: ({ kind, rule }) =>
          rule ? `${rule.kind}${rule.place > 0 ? `, place ${rule.place}` : ''}` : kind,
      });
      print(
        rows,
        heading,
        rows.map(({ rule }, i) => [
          lines[i],
          indent('    ', diffLines(rule?.before ?? '', rule?.after ?? '')),
        ]),
      );
    },
  }),

  'audit state': command({
    summary: 'Show rules, users, keys and settings as they were at some point',
    options: { at: option(pointInTimeValue, 'Point in the log', 'now') },
    run: async (context, { at }) => (await import('./audit-state.ts')).showState(context, at),
  }),

  'audit diff': command({
    summary: 'Show what changed between two points: who, when and why',
    options: {
      from: required(pointInTimeValue, 'The earlier point'),
      to: option(pointInTimeValue, 'The later point', 'now'),
    },
    run: async (context, { from, to }) => (await import('./audit-state.ts')).showChanges(context, from, to),
  }),

  'audit export': command({
    summary: 'Export the whole log, signed, so that others can verify it',
    details: 'The export is itself recorded. If it lacks anything, such as changes made offline, it says so.',
    args: { file: arg('FILE') },
    options: { reason: optionalReason },
    async run(context, { file, reason }) {
      const { exportLog } = await import('#node/admin/audit/export-log.ts');
      await recordExport(context, reason);
      const result = await withLedger(context, async (ledger) =>
        exportLog(ledger, file, await findMissing(context, ledger)),
      );
      context.print(
        result,
        `${result.events} events written to ${file}`,
        `signed ${formatTime(result.exportedAtMs)}, newest event ${result.head}`,
        result.missing.length > 0 && ['The export is INCOMPLETE. It lacks:', formatMissing(result.missing)],
      );
    },
  }),

  'audit verify': command({
    summary: 'Verify that an exported log is complete and unchanged',
    details:
      'Needs no gateway. Exits with 1 if verification fails, but not for an unchanged export that says what it lacks.',
    args: { file: arg('FILE') },
    options: {
      stampRoots: stampRootsOption,
      stampsTo: option('DIR', 'Save the time stamps in this directory'),
    },
    async run({ print }, { file, stampRoots, stampsTo }) {
      const { verifyExport } = await loadVerifier();
      const report = await verifyExport(file, {
        ...(stampRoots !== undefined && { roots: await readRoots(stampRoots, 'stamp-roots') }),
        onStamp(position, text, token) {
          if (stampsTo === undefined) return;
          mkdirSync(stampsTo, { recursive: true });
          writeFileSync(join(stampsTo, `${position}.txt`), text);
          writeFileSync(join(stampsTo, `${position}.tst`), token);
        },
      });
      print(report, formatVerification(report), formatSigners(report));
      return report.ok;
    },
  }),

  'audit verify-erasure': command({
    summary: 'Verify the signed statement of an erasure',
    details: 'Exits with 1 if verification fails.',
    args: { file: arg('FILE') },
    options: { export: option('FILE', "Check against an exported log instead of this gateway's") },
    async run(context, input) {
      const fail = (problem: string): boolean => {
        context.print({ ok: false, problem }, `NOT PROVEN: ${problem}`);
        return false;
      };
      const { readErasureProof } = await import('#node/admin/audit/erasure-proof.ts');
      const erasure = await readErasureProof(readFileSync(input.file, 'utf8'));
      if ('problem' in erasure) return fail(erasure.problem);
      const { address, event } = erasure;
      const { found, clusterId, report } = await (input.export === undefined
        ? findInLedger(context, event)
        : findInExport(input.export, event));
      if (report && !report.ok)
        return fail(`the export is damaged or changed: sealgate audit verify ${input.export}`);
      const isSameEvent =
        found &&
        Buffer.compare(found.hash, event.hash) === 0 &&
        Buffer.compare(found.signature, event.signature) === 0;
      if (!isSameEvent || clusterId !== erasure.clusterId) return fail('its event is not in this log');
      context.print(
        { ok: true, address, position: String(event.position), atMs: event.atMs },
        `proven: the statement about ${address} of ${formatTime(event.atMs)} is event ${event.position} of the log`,
        report && formatSigners(report),
      );
      return true;
    },
  }),

  'audit verify-delivery': command({
    summary: 'Verify a proof of delivery, and compare files with it',
    details:
      'PROOF is the PDF, or the statement.p7m in it. Each FILE is compared with the digests of the message and its attachments. Needs no gateway or network. Exits with 1 unless the proof is unchanged, was issued under the given CA, and covers every FILE. With --stamp-roots, it must also have a timestamp under those roots.',
    args: { proof: arg('PROOF'), files: variadicArg('FILE', false) },
    options: {
      ca: option('FILE', "Root CA certificate of the sender's organisation"),
      caFingerprint: option(sha256Fingerprint, 'Fingerprint of that certificate, instead of the file'),
      stampRoots: stampRootsOption,
    },
    ignoresSettings: true,
    async run(context, { proof, files, ca, caFingerprint, stampRoots }) {
      if (ca !== undefined && caFingerprint !== undefined)
        throw new UsageError('give either --ca or --ca-fingerprint');
      const { verifyDelivery } = await import('./audit-delivery.ts');
      return verifyDelivery(context, {
        file: proof,
        filesToCompare: files,
        cas: ca === undefined ? [] : await readRoots(ca, 'ca'),
        caFingerprint,
        timeStampCas: stampRoots === undefined ? null : await readRoots(stampRoots, 'stamp-roots'),
      });
    },
  }),

  'audit key': command({
    summary: 'Show the keys with which current and former gateways have signed the log',
    details: 'Keep a copy separate from the exported files.',
    async run(context) {
      const { keyFingerprint, listSigningKeys } = await import('#node/admin/audit/signing-keys.ts');
      const [{ node, clusterId, ...identity }, keys] = await withLedger(context, (ledger) =>
        Promise.all([ledger.identity(), listSigningKeys(ledger)]),
      );
      const publicKey = Buffer.from(identity.publicKey).toString('base64url');
      const fingerprint = keyFingerprint(publicKey);
      context.print(
        { node, clusterId, publicKey, fingerprint, keys },
        `${node}, key ${fingerprint}`,
        `log ${clusterId}`,
        table(keys, {
          gateway: (key) => key.node,
          from: ({ fromMs }) => formatTime(fromMs),
          until: ({ untilMs }) => (untilMs === null ? 'in use' : formatTime(untilMs)),
          key: (key) => key.fingerprint,
        }),
      );
    },
  }),

  'audit stamps': command({
    summary: 'Show or set how often the log is time-stamped',
    options: {
      every: option(
        orNull({ ...digits, placeholder: 'MINUTES' }, 'off'),
        'Shortest interval between time stamps',
      ),
      reason: reasonRequired('with --every'),
    },
    supportsAt: true,
    async run({ api, print }, { every, reason }) {
      if (every !== undefined)
        await api.checkpointStamps.choose.mutate({
          everyMinutes: every,
          reason: requireOption(reason, 'reason'),
        });
      const state = await api.checkpointStamps.state.query();
      const { everyMinutes, last, failure } = state;
      print(
        state,
        everyMinutes === null
          ? 'the log is not time-stamped'
          : `the log is time-stamped at most once in ${plural(everyMinutes, 'minute')}, when something has changed`,
        last && `last stamp: ${formatTime(last.atMs)}, up to position ${last.position}, by ${last.authority}`,
        failure && `! no stamp since ${formatTime(failure.sinceMs)}: ${failure.why}`,
      );
    },
  }),
};

/** `certificate/3fa94c… bob@partner.example`. The JSON has the full stream name. */
export function formatSubject({ stream, name, redactedBy }: Output<'audit.events'>['rows'][number]): string {
  const suffix = redactedBy ? ' (redacted)' : '';
  if (name === '') return stream + suffix;
  const [kind = '', id = ''] = stream.split('/');
  return `${kind}/${id.slice(0, ID_LENGTH)} ${name}${suffix}`;
}

/** Prefers the admin API, which authenticates operators. Falls back to the ledger, since a damaged log can keep the API from starting. */
async function recordExport(context: CommandContext, reason: string): Promise<void> {
  const { api, layout, hasOperator } = context;
  if (hasOperator || (await isListening({ path: layout.webSocket }))) {
    await api.logExport.begin.mutate({ reason });
    return;
  }
  const { recordDisclosure } = await import('#node/admin/audit/record-disclosure.ts');
  const fullReason = printable(`${reason} (system user ${describeSystemUser()})`).trim();
  const meta = { requestId: randomUUID(), actor: 'cli', reason: fullReason, atMs: Date.now() };
  await withLedger(context, async (ledger) => {
    await ledger.identity(); // Without a ledger nothing can be exported, so nothing must be recorded.
    await recordDisclosure(
      { ledger, layout },
      { type: 'DataExported', what: 'logExport.begin', about: '' },
      meta,
    );
  });
}

async function findMissing({ layout }: CommandContext, ledger: LedgerPort): Promise<MissingEvents[]> {
  const { findMissingEvents } = await import('#node/admin/features/audit/log-export/missing-events.ts');
  const { createClusterClient } = await import('#node/cluster/administration/client.ts');
  const { createPeerProxyClient } = await import('#node/cluster/peer/peer-proxy-client.ts');
  const cluster = createClusterClient(layout.ledgerSocket);
  const peerProxy = createPeerProxyClient(layout);
  return findMissingEvents({ layout, ledger, cluster, peerProxy }).finally(() => {
    cluster.close();
    peerProxy.close();
  });
}

function describeMissing(missing: MissingEvents): string {
  switch (missing.kind) {
    case 'no-majority':
      return `any changes on other gateways since ${formatTime(missing.sinceMs)}, because the gateway is without a majority`;
    case 'behind':
      return `${plural(missing.count, 'event')} not yet received from the cluster`;
    case 'absent-gateway':
      return `any changes made offline on ${missing.node}, which is down, cut off or not upgraded`;
    case 'other-gateway':
      return `${plural(missing.count, 'change')} waiting on ${missing.node} to be recorded`;
    case 'offline-changes':
      return `${plural(missing.count, 'change')} made offline and not yet merged`;
    case 'pending-records':
      return `${plural(missing.count, 'action')} waiting to be recorded`;
    case 'diverged-events':
      return `${plural(missing.count, 'diverged event')} that ${missing.node} kept outside the log after a recovery`;
  }
}

const formatMissing = (missing: readonly MissingEvents[]): Lines =>
  indent('  - ', missing.map(describeMissing));

const loadVerifier = () => import('#node/admin/audit/verify-export.ts');

async function readRoots(file: string, optionName: string) {
  const { readCertificateFile } = await import('#node/formats/crypto/key-file.ts');
  const roots = readCertificateFile(readFileSync(file));
  if (roots.length === 0) throw new UsageError(`--${optionName}: ${file} contains no certificate`);
  return roots;
}

type SignedEvent = Pick<VerifiedErasure['event'], 'position' | 'hash' | 'signature'>;

const findInLedger = (context: CommandContext, { position }: SignedEvent) =>
  withLedger(context, async (ledger) => {
    const [found] = await ledger.read(position, 1);
    return { found, clusterId: (await ledger.identity()).clusterId, report: null };
  });

async function findInExport(path: string, { position }: SignedEvent) {
  const { verifyExport } = await loadVerifier();
  let found: SignedEvent | undefined;
  const report = await verifyExport(path, {
    onEvent(event) {
      if (event.position === position) found = event;
    },
  });
  return { found, clusterId: report.clusterId, report };
}

function formatVerification({
  firstWrong: firstError,
  events,
  checkpoints,
  exportedAtMs,
  clusterId,
  stamps,
  redacted,
  missing,
}: AuditReport): Lines {
  const validSummary = `${events} events and ${checkpoints} checkpoints are valid`;
  const unchanged = `unchanged${redacted.events > 0 ? ' except for recorded erasures' : ''}`;
  const exported = `the export of ${formatTime(exportedAtMs)}`;
  if (!firstError)
    return [
      missing.length === 0
        ? `complete and ${unchanged}: ${validSummary}, and none is missing up to ${exported}`
        : [
            `INCOMPLETE, but ${unchanged}: ${validSummary}. According to its signed statement, ${exported} lacks:`,
            formatMissing(missing),
          ],
      redacted.events > 0 &&
        `${plural(redacted.events, 'event')} redacted, most recently ${formatTime(redacted.lastAtMs)}; the content of a redacted event is proved only as of its erasure`,
      `log ${clusterId}`,
      formatStamps(stamps),
    ];
  const { position, line, problem } = firstError;
  return [
    `DAMAGED OR CHANGED: ${position === '0' ? 'the header' : `position ${position}`} (line ${line}): ${problem}`,
    `before it, ${validSummary}`,
  ];
}

const formatSigners = ({ keys }: AuditReport): Lines => [
  keys.map(({ node, fingerprint }) => `signed by ${node}, key ${fingerprint}`),
  'Compare the keys with those that the gateway shows: sealgate audit key',
];

function formatStamps({ count, last, authorities, areTrusted }: AuditReport['stamps']): Lines {
  if (last === null) return areTrusted && 'it has no time stamp';
  return [
    `${plural(count, 'time stamp')}; the last proves that events 1 to ${last.position} existed at ${formatTime(last.atMs)}`,
    authorities.map(({ name, fingerprint }) => `stamped by ${name}, certificate ${fingerprint}`),
    areTrusted
      ? 'all time stamps chain to the given roots'
      : 'The signers of the time stamps were NOT verified: pass the roots that you trust with --stamp-roots FILE',
  ];
}
