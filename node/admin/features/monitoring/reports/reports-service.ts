/** Reports on message encryption across all gateways, and the recipients of the monthly email. */
import { MONTHLY_REPORT_STREAM, monthlyReportDecider } from '#domain/admin/system/monthly-report.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import type { FlowRange } from '#node/history/traces/flow/flow-steps.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { buildMonthlyReport, buildProtectionSummary } from './cluster-reports.ts';
import { type EmailDeps, prepareReports, queueReport } from './report-email.ts';
import { addMonths, toMonth } from './report-month.ts';
import type { MonthlyReportRequest } from './reports-types.ts';

export function reportsService(deps: EmailDeps) {
  const loadSchedule = () => loadState(deps.ledger, monthlyReportDecider, MONTHLY_REPORT_STREAM);
  const previousMonth = (atMs: number): string =>
    addMonths(toMonth(atMs, resolveTimeZone(deps.settings)), -1);
  function requireInternal(addresses: readonly string[]): void {
    const external = addresses.filter((address) => deps.models.users.findDomain(address) === null);
    if (external.length === 0) return;
    throw new AdminRefusal('not-allowed', 'reports.externalRecipients', { addresses: external });
  }
  return {
    summary: ({ range }: { readonly range: FlowRange }) => buildProtectionSummary(deps, range),
    monthly: (request: MonthlyReportRequest) => buildMonthlyReport(deps, request),
    recipients: async (): Promise<readonly string[]> => (await loadSchedule()).to,
    async setRecipients(request: { readonly to: readonly string[] }, actor: Actor): Promise<void> {
      const to = request.to.map(parseAddressInput);
      requireInternal(to);
      const command = { type: 'SetReportRecipients', to, lastMonth: previousMonth(actor.atMs) } as const;
      await perform(deps, monthlyReportDecider, MONTHLY_REPORT_STREAM, command, actor);
    },
    /** Queues the report, by default last month's, for the configured recipients. The schedule is not affected. */
    async send(
      request: { readonly month?: string | undefined },
      actor: Actor,
    ): Promise<{ readonly month: string; readonly to: readonly string[] }> {
      const { month = previousMonth(actor.atMs) } = request;
      const { to } = await loadSchedule();
      if (to.length === 0) throw new AdminRefusal('not-allowed', 'reports.noRecipients');
      if (month > toMonth(actor.atMs, resolveTimeZone(deps.settings)))
        throw new AdminRefusal('malformed', 'reports.futureMonth');
      requireInternal(to);
      for (const delivery of await prepareReports(deps, month, to)) await queueReport(deps, delivery);
      const command = { type: 'RecordReportSent', month, to, isScheduled: false } as const;
      await perform(deps, monthlyReportDecider, MONTHLY_REPORT_STREAM, command, actor);
      return { month, to };
    },
  };
}
