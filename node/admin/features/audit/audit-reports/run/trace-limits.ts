/** Finds out which messages of a period can no longer be found, and why. */

import type { StoredEvent } from '#consensus/event-log.ts';
import { translateReport } from '#domain/admin/audit/report-text.ts';
import { BACKUP_STREAMS } from '#domain/admin/backup/backup-run.ts';
import { type SettingsEvent, settingsDecider } from '#domain/admin/setup/settings-record.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { findHistoryGaps, type ReportDeps } from '#node/admin/features/monitoring/reports/cluster-reports.ts';
import type { GatewayResponse, QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { RETENTION_DAYS_MAX } from '#node/platform/config/retention.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReportRun } from './report-run.ts';

const BATCH_EVENTS = 1000n;

export interface TraceLimitDeps extends ReportDeps {
  readonly ledger: Pick<LedgerPort, 'read' | 'readStream' | 'head'>;
  readonly queryGateways: QueryGateways;
}

type Run = Pick<ReportRun, 'period' | 'language' | 'formatTime' | 'addLimit' | 'signal'>;

/** Resolves to the names of the gateways that do not respond, for which the limits already say what their copies lack. */
export async function addTraceLimits(deps: TraceLimitDeps, run: Run): Promise<Set<string>> {
  const { sinceMs, untilMs } = run.period;
  const format = translateReport(run.language);
  const [{ gaps, installedAtMs }, responses, losses, copies] = await Promise.all([
    findHistoryGaps(deps, { fromMs: sinceMs, untilMs }),
    deps.queryGateways({ ask: 'find', search: '', state: null, before: null, limit: 1 }),
    findLosses(deps.ledger, run),
    deps.listHistoryCopies(),
  ]);
  const addGap = (
    code: 'expired' | 'unreachable' | 'removed' | 'no-records' | 'restored',
    gateway: string,
    fromMs: number,
    toMs: number,
  ): void => {
    const from = Math.max(fromMs, sinceMs);
    const to = Math.min(toMs, untilMs);
    if (from >= to) return;
    const text = format(`limit.${code}`, { gateway, from: run.formatTime(from), to: run.formatTime(to) });
    run.addLimit({ code, text, isGap: true });
  };
  const ownLimitMs = deps.nowMs() - deps.settings.protect.tracesKeptDays * DAY_MS;
  addGap('expired', '', installedAtMs, Math.max(ownLimitMs, losses.expiredBeforeMs, findExpiry(responses)));
  for (const gap of gaps) addGap(gap.kind, gap.gateway, gap.fromMs, gap.untilMs);
  // A restored member has a copy of its history on another gateway, for which `gaps` accounts.
  for (const { backupAtMs, atMs } of losses.restores)
    if (!copies.some(({ endedBy }) => endedBy?.atMs === atMs)) addGap('restored', '', backupAtMs, atMs);
  if (sinceMs < installedAtMs) {
    const text = format('limit.beforeInstallation', { time: run.formatTime(installedAtMs) });
    run.addLimit({ code: 'before-installation', text, isGap: false });
  }
  if (deps.models.erasures.all().some(({ atMs }) => atMs >= sinceMs))
    run.addLimit({ code: 'erasures', text: format('limit.erasures'), isGap: false });
  return new Set(responses.filter(({ sources }) => sources === null).map(({ name }) => name));
}

const findExpiry = (responses: readonly GatewayResponse[]): number =>
  Math.max(0, ...responses.flatMap(({ sources }) => sources?.[0]?.expiredBeforeMs ?? []));

/** What has removed traces since the period began: a retention period that was shorter then, or a restore from a backup. */
async function findLosses(ledger: TraceLimitDeps['ledger'], { period, signal }: Run) {
  let expiredBeforeMs = 0;
  const restores: { backupAtMs: number; atMs: number }[] = [];
  // The clocks of gateways differ, so events are not strictly in time order.
  for await (const event of readBackTo(ledger, period.sinceMs - DAY_MS)) {
    signal.throwIfAborted();
    if (event.kind === 'BackupRestored' && event.stream.startsWith(BACKUP_STREAMS)) {
      const [begun] = await ledger.readStream(event.stream);
      restores.push({ backupAtMs: begun?.atMs ?? 0, atMs: event.atMs });
    }
    if (event.kind !== 'SettingsChanged') continue;
    const change = decodeEvent<SettingsEvent>(settingsDecider, event);
    const entry =
      change.type === 'SettingsChanged' &&
      change.entries.find(({ name }) => name === 'protect.tracesKeptDays');
    if (entry)
      expiredBeforeMs = Math.max(
        expiredBeforeMs,
        event.atMs - (Number(entry.before) || RETENTION_DAYS_MAX) * DAY_MS,
      );
  }
  return { expiredBeforeMs, restores };
}

/** Yields at least the events since `sinceMs`, in no particular order. */
async function* readBackTo(ledger: TraceLimitDeps['ledger'], sinceMs: number): AsyncGenerator<StoredEvent> {
  for (let last = (await ledger.head()).position; last > 0n;) {
    const first = last > BATCH_EVENTS ? last - BATCH_EVENTS + 1n : 1n;
    let isRecent = false;
    for (let next = first; next <= last;) {
      const events = await ledger.read(next, Number(last - next) + 1);
      if (events.length === 0) break;
      yield* events;
      isRecent ||= events.some(({ atMs }) => atMs >= sinceMs);
      next += BigInt(events.length);
    }
    if (!isRecent) return;
    last = first - 1n;
  }
}
