/** The initial setup in the admin API: saved answers, their tests, the resulting plan and a test message. */

import type { Answers } from '#domain/admin/setup/first-run.ts';
import type { RuleSetTemplate } from '#domain/policy/rule-set-templates.ts';
import type { ScopedChange } from '#node/admin/features/system/settings/settings-types.ts';
import type { Finding } from './findings.ts';

export interface SetupState {
  readonly answers: Answers;
  /** Whether to offer the setup: in demo mode, unless it was declined or the gateway was configured another way. */
  readonly isOffered: boolean;
  readonly tryOut: boolean;
  /** The gateway's current host name. */
  readonly hostname: string;
  readonly domains: readonly string[];
  /** `mayBeNamed`: it is the demo CA and can still be replaced. */
  readonly authority: { readonly name: string; readonly mayBeNamed: boolean };
  /**
   * The commands that make the internal mail server send to the gateway. Null in demo mode, and for servers other than
   * Postfix and Exchange.
   */
  readonly lines: string | null;
  /** The `host:port` that the internal mail server sends to; in a cluster, one for each gateway, separated by commas. */
  readonly inside: string | null;
  /** The host names of all gateways. */
  readonly mxHosts: readonly string[];
}

export interface SetupPlan {
  readonly leavesTryOut: boolean;
  readonly settings: readonly ScopedChange[];
  readonly addedDomains: readonly string[];
  /** The demo domain, if it is removed. */
  readonly removedDomains: readonly string[];
  /** The sample users who are removed with their keys. */
  readonly removedUsers: readonly string[];
  /** The external addresses whose sample keys are removed. */
  readonly removedPartners: readonly string[];
  /** Name of the CA that replaces the current one. */
  readonly authority: string | null;
  /** The template that replaces the published rules. */
  readonly book: RuleSetTemplate | null;
  /** What is missing or will not work. */
  readonly findings: readonly Finding[];
}

export interface SentTestMail {
  /** The start time for a search for this message, or for one that the operator sends instead. */
  readonly sinceMs: number;
  readonly finding: Finding;
}
