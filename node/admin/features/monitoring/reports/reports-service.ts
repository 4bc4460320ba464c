/** Reports on message encryption across all gateways, and the recipients of the monthly email. */
import { MONTHLY_REPORT_STREAM, monthlyReportDecider } from '#domain/admin/system/monthly-report.ts';
import type { FlowRange } from '#node/admin/features/mail/messages/flow-steps.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { timeZoneOf } from '#node/platform/config/time-zone.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { monthlyReport, protectionSummary } from './cluster-reports.ts';
import { type EmailDeps, prepareReports, queueReport } from './report-email.ts';
import { addMonths, monthOf } from './report-month.ts';
import type { MonthlyReportRequest } from './reports-types.ts';

export function reportsService(deps: EmailDeps) {
  const schedule = () => loadState(deps.ledger, monthlyReportDecider, MONTHLY_REPORT_STREAM);
  const lastMonthAt = (atMs: number): string => addMonths(monthOf(atMs, timeZoneOf(deps.settings)), -1);
  function requireInternal(addresses: readonly string[]): void {
    const external = addresses.filter((address) => deps.models.people.domainOf(address) === null);
    if (external.length === 0) return;
    throw new AdminRefusal('not-allowed', 'reports.externalRecipients', { addresses: external });
  }
  return {
    summary: ({ range }: { readonly range: FlowRange }) => protectionSummary(deps, range),
    monthly: (request: MonthlyReportRequest) => monthlyReport(deps, request),
    recipients: async (): Promise<readonly string[]> => (await schedule()).to,
    async setRecipients(request: { readonly to: readonly string[] }, by: Actor): Promise<void> {
      const to = request.to.map(addressOf);
      requireInternal(to);
      const command = { type: 'SetReportRecipients', to, lastMonth: lastMonthAt(by.atMs) } as const;
      await perform(deps, monthlyReportDecider, MONTHLY_REPORT_STREAM, command, by);
    },
    /** Queues the report, by default last month's, for the configured recipients. The schedule is not affected. */
    async send(
      request: { readonly month?: string | undefined },
      by: Actor,
    ): Promise<{ readonly month: string; readonly to: readonly string[] }> {
      const { month = lastMonthAt(by.atMs) } = request;
      const { to } = await schedule();
      if (to.length === 0) throw new AdminRefusal('not-allowed', 'reports.noRecipients');
      if (month > monthOf(by.atMs, timeZoneOf(deps.settings)))
        throw new AdminRefusal('malformed', 'reports.futureMonth');
      requireInternal(to);
      for (const delivery of await prepareReports(deps, month, to)) await queueReport(deps, delivery);
      const command = { type: 'RecordReportSent', month, to, isScheduled: false } as const;
      await perform(deps, monthlyReportDecider, MONTHLY_REPORT_STREAM, command, by);
      return { month, to };
    },
  };
}
