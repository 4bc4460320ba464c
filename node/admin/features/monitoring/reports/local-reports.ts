/** A gateway's part of a report, which any gateway of the cluster can request from it or from a holder of its history. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { definePeerRequest, type PeerHandler, peerHandler } from '#node/cluster/requests/gateway-requests.ts';
import { flowQuerySchema } from '#node/history/traces/flow/flow-steps.ts';
import { ORIGIN_PATTERN } from '#node/storage/history/copy-layout.ts';
import { addCounts, type CountReader, type Counts, emptyCounts } from './count-rows.ts';
import { REPORT_DIRECTIONS, type ReportDirection, sumCounts } from './report-methods.ts';
import type { ReportTally } from './report-tally.ts';

/** Spam comes from an unbounded number of domains. The smallest rows beyond this are combined. */
const ROWS_MAX = 10_000;
const UNENCRYPTED_DOMAINS_MAX = 500;

export const reportMonthSchema = z.string().regex(/^2\d{3}-(?:0[1-9]|1[0-2])$/, FIELD_MESSAGES.month);
export const REPORT_GROUPS = ['external', 'internal'] as const;

/** Selects the copy of another gateway's counts. Release 0.3.0 would ignore it. */
const origin = z.string().regex(ORIGIN_PATTERN).optional();

const monthQuerySchema = z.object({
  origin,
  month: reportMonthSchema,
  by: z.enum(REPORT_GROUPS),
  organisation: z.string().nullable(),
});
const stepsQuerySchema = flowQuerySchema.omit({ ask: true }).extend({ origin });
type MonthQuery = z.infer<typeof monthQuerySchema>;
type StepsQuery = z.infer<typeof stepsQuerySchema>;

const countsSchema = z.record(z.string(), z.number());

const localReportSchema = z.object({
  gaps: z.array(z.object({ fromMs: z.number(), untilMs: z.number() })),
  /** For `report-month`. A null domain stands for all that are not listed. */
  rows: z.array(
    z.object({ direction: z.enum(REPORT_DIRECTIONS), domain: z.string().nullable(), counts: countsSchema }),
  ),
  /** For `report-steps`. */
  steps: z.array(z.object({ outgoing: countsSchema, incoming: countsSchema })),
  unencrypted: z.array(z.tuple([z.string(), z.number()])),
});
export type LocalReport = z.infer<typeof localReportSchema>;
type Row = LocalReport['rows'][number];

export const MONTH_REPORT = definePeerRequest('report-month', monthQuerySchema, localReportSchema.nullable());
export const STEPS_REPORT = definePeerRequest('report-steps', stepsQuerySchema, localReportSchema.nullable());

/** Both return null for a copy that has no counts. */
export interface LocalReports {
  month(query: MonthQuery): Promise<LocalReport | null>;
  steps(query: StepsQuery): Promise<LocalReport | null>;
}

export const reportHandlers = ({ month, steps }: LocalReports): PeerHandler[] => [
  peerHandler(MONTH_REPORT, month),
  peerHandler(STEPS_REPORT, steps),
];

export function createLocalReports(
  tally: ReportTally,
  findOrganisation: (address: string) => string | null,
): LocalReports {
  async function loadRows(reader: CountReader, { month, by: groupBy, organisation }: MonthQuery) {
    const totals = new RowTotals();
    await reader.scanMonth(month, ([direction, internal, external], delta) => {
      if (organisation !== null && findOrganisation(`x@${internal}`) !== organisation) return;
      totals.add(direction, groupBy === 'internal' ? internal : external, delta);
    });
    return REPORT_DIRECTIONS.flatMap((direction) =>
      keepLargestRows(totals.rows().filter((row) => row.direction === direction)),
    );
  }

  async function loadSteps(reader: CountReader, { firstHour, stepHours, steps: length }: StepsQuery) {
    const steps = Array.from({ length }, () => ({ outgoing: emptyCounts(), incoming: emptyCounts() }));
    const domains = emptyCounts();
    await reader.scanHours(firstHour, firstHour + length * stepHours, (hour, kind, delta) => {
      const step = steps[Math.floor((hour - firstHour) / stepHours)]!;
      addCounts(kind === 'unencrypted' ? domains : step[kind], delta);
    });
    const unencrypted = Object.entries(domains).sort(([, a], [, b]) => b - a);
    return { steps, unencrypted: unencrypted.slice(0, UNENCRYPTED_DOMAINS_MAX) };
  }

  async function loadReport(
    query: MonthQuery | StepsQuery,
    loadPart: (reader: CountReader) => Promise<Partial<LocalReport>>,
  ): Promise<LocalReport | null> {
    const reader = query.origin === undefined ? tally : await tally.findCopy(query.origin);
    return (
      reader && {
        rows: [],
        steps: [],
        unencrypted: [],
        ...(await loadPart(reader)),
        gaps: await reader.gaps(),
      }
    );
  }

  return {
    month: (query) => loadReport(query, async (reader) => ({ rows: await loadRows(reader, query) })),
    steps: (query) => loadReport(query, (reader) => loadSteps(reader, query)),
  };
}

/** Adds up counts, with one row per direction and domain. */
export class RowTotals {
  readonly #rows = new Map<string, Row>();

  add(direction: ReportDirection, domain: string | null, delta: Counts): void {
    const key = JSON.stringify([direction, domain]);
    const row = this.#rows.get(key) ?? { direction, domain, counts: emptyCounts() };
    this.#rows.set(key, row);
    addCounts(row.counts, delta);
  }

  rows(): Row[] {
    return [...this.#rows.values()];
  }
}

function keepLargestRows(rows: readonly Row[]): readonly Row[] {
  if (rows.length <= ROWS_MAX) return rows;
  const sorted = rows
    .map((row) => ({ row, total: sumCounts([row.counts]).total }))
    .sort((a, b) => b.total - a.total)
    .map(({ row }) => row);
  const rest = sorted.splice(ROWS_MAX).reduce((sum, row) => addCounts(sum, row.counts), emptyCounts());
  return [...sorted, { direction: rows[0]!.direction, domain: null, counts: rest }];
}
