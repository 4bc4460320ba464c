/** What a worker returns for one spooled message. */

import type { MessageReport } from './report.ts';

export interface PipelineResult {
  readonly report: MessageReport;
  /** The decision records (plan/decide.ts), if they are kept. */
  readonly records: readonly string[];
  /** The outcomes and notices for the holder of the message's copy (handover/sealed-outcome.ts). */
  readonly markers: readonly string[];
  /** Parts were quarantined as on the previous gateway, without checking whether they still have to wait. */
  readonly hasRestoredQuarantineEntries?: boolean;
  /** The file had only notifications, which belong to the traces of other messages. */
  readonly isSystemMail?: true;
}

export const withoutDecision = (report: MessageReport): PipelineResult => ({
  report,
  records: [],
  markers: [],
});

/** The first result describes the message as a whole. */
export function combineResults(results: readonly PipelineResult[]): PipelineResult {
  const recipients = results.flatMap(({ report }) => report.recipients);
  const reports = results.flatMap(({ report }) => report.reports ?? []);
  return {
    report: { ...results[0]!.report, recipients, reports: reports.length > 0 ? reports : undefined },
    records: results.flatMap(({ records }) => records),
    markers: results.flatMap(({ markers }) => markers),
  };
}
