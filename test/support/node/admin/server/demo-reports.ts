/** Reports with fixed counts, for admin API tests. November lacks its first days. */
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { flowQuery } from '#node/admin/features/mail/messages/flow-steps.ts';
import { sumCounts } from '#node/admin/features/monitoring/reports/report-methods.ts';
import type { MonthlyReportRow } from '#node/admin/features/monitoring/reports/reports-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';

const ROWS: readonly MonthlyReportRow[] = [
  { direction: 'outgoing', domain: 'partner.example', ...sumCounts([{ smime: 1200, pdf: 40, tls: 60 }]) },
  { direction: 'outgoing', domain: 'old.example', ...sumCounts([{ webmail: 10, noTls: 90 }]) },
  { direction: 'incoming', domain: 'partner.example', ...sumCounts([{ smime: 300, tls: 900 }]) },
];

export function demoReports(done: (name: string, by: Actor) => void): AdminServices['reports'] {
  let recipients: readonly string[] = [];
  return {
    async summary({ range }) {
      const { firstHour, stepHours, steps: length } = flowQuery(range, Date.now(), 0);
      const steps = Array.from({ length }, (_, step) => ({
        fromMs: (firstHour + step * stepHours) * HOUR_MS,
        outgoing: sumCounts([{ smime: 4 * (step % 4), openpgp: 1, pdf: 2, tls: 2, noTls: 1 }]),
        incoming: sumCounts([{ smime: 2, tls: 8 + 3 * (step % 4) }]),
      }));
      return {
        fromMs: firstHour * HOUR_MS,
        stepMs: stepHours * HOUR_MS,
        steps,
        outgoing: sumCounts(steps.map(({ outgoing }) => outgoing)),
        incoming: sumCounts(steps.map(({ incoming }) => incoming)),
        unencrypted: [
          { domain: 'partner.example', count: 2 * length },
          { domain: 'old.example', count: length },
        ],
        gaps: [],
      };
    },
    async monthly({ month = '2026-12', by, organisation = null }) {
      const fromMs = Date.parse(`${month}-01`);
      const gap = {
        kind: 'no-records',
        gateway: 'gateway-1',
        fromMs,
        untilMs: fromMs + 48 * HOUR_MS,
      } as const;
      return {
        ...{ month, months: ['2026-12', '2026-11'], timeZone: 'UTC', by, organisation },
        ...{ fromMs, untilMs: fromMs + 720 * HOUR_MS },
        outgoing: sumCounts(ROWS.slice(0, 2)),
        incoming: sumCounts(ROWS.slice(2)),
        rows: ROWS,
        gaps: month === '2026-11' ? [gap] : [],
      };
    },
    recipients: async () => recipients,
    async setRecipients({ to }, by) {
      recipients = to;
      done('set report recipients', by);
    },
    async send({ month = '2026-11' }, by) {
      done(`send report ${month}`, by);
      return { month, to: recipients };
    },
  };
}
