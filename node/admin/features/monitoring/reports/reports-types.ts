/** Reports on message encryption in the admin API. */
import type { ReportCounts, ReportDirection } from './report-methods.ts';

/** A gateway's messages in this period are, or may be, missing from the counts. */
export interface ReportGap {
  /** `unreachable` includes gateways of an earlier version. `no-records`: the traces were gone before they were counted. */
  readonly kind: 'unreachable' | 'no-records' | 'removed';
  readonly gateway: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface MonthlyReportRequest {
  /** Defaults to the current month. */
  readonly month?: string | undefined;
  readonly by: 'external' | 'internal';
  readonly organisation?: string | undefined;
}

export interface MonthlyReportRow extends ReportCounts {
  readonly direction: ReportDirection;
  /** Empty for the null sender. Null for the sum of the smallest domains, if a gateway has more than 10,000. */
  readonly domain: string | null;
}

export interface MonthlyReport {
  readonly month: string;
  /** The months since the installation, newest first. */
  readonly months: readonly string[];
  readonly timeZone: string;
  readonly fromMs: number;
  readonly untilMs: number;
  /** Whether the rows are external domains or your own mail domains. */
  readonly by: 'external' | 'internal';
  /** Null for all organisations. */
  readonly organisation: string | null;
  readonly outgoing: ReportCounts;
  readonly incoming: ReportCounts;
  /** Outgoing mail first, and within each direction the largest first. */
  readonly rows: readonly MonthlyReportRow[];
  readonly gaps: readonly ReportGap[];
}

export interface ProtectionSummary {
  readonly fromMs: number;
  readonly stepMs: number;
  readonly steps: readonly {
    readonly fromMs: number;
    readonly outgoing: ReportCounts;
    readonly incoming: ReportCounts;
  }[];
  readonly outgoing: ReportCounts;
  readonly incoming: ReportCounts;
  /** The recipient domains that were sent the most unencrypted mail. */
  readonly unencrypted: readonly { readonly domain: string; readonly count: number }[];
  readonly gaps: readonly ReportGap[];
}
