/** What the management may do about connections: rules, limits for all, a dry run, and what was refused. */

import type { ExplainedVisit } from '#domain/mail/connection-rules/compiled-rules.ts';
import type { ConnectionRule } from '#domain/mail/connection-rules/connection-rule.ts';
import type { ReceiveLimits } from '#domain/mail/connection-rules/receive-limits.ts';

export type LimitName = keyof ReceiveLimits;

export interface LimitRow {
  readonly name: LimitName;
  /** That counts. */
  readonly value: number | string | ReceiveLimits['dns'] | null;
  readonly from: 'log' | 'settings';
  /** Of `sealgate.yaml`, or the default where nothing stands there. */
  readonly inSettings: number | string | null;
}

export interface ConnectionRulesState {
  readonly rules: readonly ConnectionRule[];
  /** The same as YAML. */
  readonly source: string;
  /** Of the rules; given back with a change. */
  readonly version: number;
  readonly limits: readonly LimitRow[];
  readonly listeners: readonly { readonly name: string; readonly zone: 'inside' | 'outside' }[];
}

export interface ConnectionRuleProblem {
  /** 1-based; null: of the whole. */
  readonly line: number | null;
  readonly path: string;
  readonly message: string;
}

/** Mails of the last days that came in, and would not have with other rules. */
export interface MissedMails {
  readonly peer: string;
  readonly listener: string;
  readonly rule: string;
  /** What the client would have been told. */
  readonly refusal: string;
  readonly mails: number;
  readonly lastAtMs: number;
}

export interface ConnectionRulesChange {
  /** YAML. */
  readonly source: string;
  /** Absent: whatever is there is replaced. */
  readonly version?: number | undefined;
  /** Nothing is changed. */
  readonly dryRun?: boolean | undefined;
  /** Also when mail of the last days would have been refused. */
  readonly anyway?: boolean | undefined;
}

export interface ConnectionRulesChangeResult {
  readonly done: boolean;
  readonly problems: readonly ConnectionRuleProblem[];
  readonly missed: readonly MissedMails[];
}

export interface ConnectionQuery {
  readonly peer: string;
  /** Absent: each. */
  readonly listener?: string | undefined;
  readonly localAddress?: string | undefined;
  readonly localPort?: number | undefined;
  /** Empty: a report. */
  readonly sender?: string | undefined;
  readonly recipient?: string | undefined;
  readonly isSecure?: boolean | undefined;
  /** Rules that are not in force. */
  readonly source?: string | undefined;
}

export interface ConnectionVerdict extends ExplainedVisit {
  readonly listener: string;
  readonly zone: 'inside' | 'outside';
  /** Null: none fits. */
  readonly rule: ConnectionRule | null;
}

export interface RefusedRow {
  readonly atMs: number;
  readonly peer: string;
  readonly listener: string;
  /** Empty: not said yet, or a report. */
  readonly sender: string;
  readonly recipient: string;
  readonly reply: string;
  /** Null: no rule had a part in it. */
  readonly rule: string | null;
}
