/** Sends the monthly report by email, on request and at the start of each month. */
import { existsSync } from 'node:fs';
import { MONTHLY_REPORT_STREAM, monthlyReportDecider } from '#domain/admin/system/monthly-report.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { sendInternalNotice } from '#node/mail/notices/send-notice.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { buildMonthlyReport, type ReportDeps } from './cluster-reports.ts';
import { addMonths, monthStartMs } from './report-month.ts';
import { formatReportCsv, formatReportEmail, reportFileName } from './report-text.ts';
import type { MonthlyReport } from './reports-types.ts';

/** How long into the new month the email waits for an unreachable gateway. */
const WAIT_MS_MAX = 6 * HOUR_MS;

export type EmailDeps = ServiceDeps & ReportDeps;

interface Delivery {
  readonly to: string;
  readonly report: MonthlyReport;
}

/**
 * If there are several organisations, each recipient gets the report of their own. The email is not encrypted, so an
 * address whose mail domain has been removed gets none.
 */
export async function prepareReports(
  deps: EmailDeps,
  month: string,
  recipients: readonly string[],
): Promise<Delivery[]> {
  const { users, organisations } = deps.models;
  const deliveries: Delivery[] = [];
  for (const [owner, addresses] of Map.groupBy(recipients, (to) => users.findOrganisation(to))) {
    if (owner === null) continue;
    const organisation = organisations.names().length > 1 ? owner : undefined;
    const report = await buildMonthlyReport(deps, { month, by: 'external', organisation });
    deliveries.push(...addresses.map((to) => ({ to, report })));
  }
  return deliveries;
}

export function queueReport(deps: EmailDeps, { to, report }: Delivery): Promise<void> {
  const language = deps.models.users.findDomain(to)?.settings.language ?? 'en';
  const csv = { name: reportFileName(report), text: formatReportCsv(report) };
  return sendInternalNotice(deps, { to, ...formatReportEmail(report, language), csv });
}

/**
 * Only the leader sends. It records a month after queueing the emails, so a crash in between repeats a
 * report rather than losing it. Months that were missed are sent one per run.
 */
export function createMonthlyReportJob(
  deps: EmailDeps,
  isLeader: () => Promise<boolean>,
): () => Promise<void> {
  const { layout, ledger, nowMs } = deps;
  const queued = new Set<string>();
  return async () => {
    // On first start, `send` may still be generating the queue key.
    if (!existsSync(layout.queuePublicKey) || !(await ledger.status()).writable) return;
    const { to, lastMonth } = await loadState(ledger, monthlyReportDecider, MONTHLY_REPORT_STREAM);
    if (to.length === 0) return;
    const month = addMonths(lastMonth, 1);
    const overdueMs = nowMs() - monthStartMs(addMonths(month, 1), resolveTimeZone(deps.settings));
    if (overdueMs < 0 || !(await isLeader())) return;
    const deliveries = await prepareReports(deps, month, to);
    const hasUnreachableGateway = deliveries.some(({ report }) =>
      report.gaps.some(({ kind }) => kind === 'unreachable'),
    );
    if (deliveries.length === 0 || (hasUnreachableGateway && overdueMs < WAIT_MS_MAX)) return;
    for (const delivery of deliveries) {
      const key = `${month} ${delivery.to}`;
      if (!queued.has(key)) await queueReport(deps, delivery);
      queued.add(key);
    }
    await recordSent(deps, month, deliveries);
    queued.clear();
  };
}

async function recordSent(deps: EmailDeps, month: string, deliveries: readonly Delivery[]): Promise<void> {
  const { node } = deps.settings;
  const atMs = deps.nowMs();
  const to = deliveries.map((delivery) => delivery.to);
  const command = { type: 'RecordReportSent', month, to, isScheduled: true } as const;
  const actor = { requestId: `report|${node}|${atMs}`, actor: `node/${node}`, reason: 'monthly', atMs };
  await perform(deps, monthlyReportDecider, MONTHLY_REPORT_STREAM, command, actor);
}
