/** The first run: answers that are kept, tests of them, what they would change, and a test mail. */

import type { Answers } from '#domain/admin/setup/first-run.ts';
import type { ChangedEntry } from '#domain/admin/setup/settings-record.ts';
import type { RuleSetTemplate } from '#domain/policy/rule-set-templates.ts';
import type { Finding } from './findings.ts';

export interface SetupState {
  readonly answers: Answers;
  /** A try-out that nobody has set up by other means, or declined it for. */
  readonly isOffered: boolean;
  readonly tryOut: boolean;
  /** What the gateway runs with. */
  readonly hostname: string;
  readonly domains: readonly string[];
  /** `mayBeNamed`: the try-out's, which a new one can still replace. */
  readonly authority: { readonly name: string; readonly mayBeNamed: boolean };
  /** What makes the own mail server send to the gateway; null: in a try-out, and where it is no Postfix or Exchange. */
  readonly lines: string | null;
  /** Where the own mail server sends to, as `host:port`. */
  readonly inside: string | null;
}

export interface SetupPlan {
  readonly leavesTryOut: boolean;
  readonly settings: readonly ChangedEntry[];
  readonly addedDomains: readonly string[];
  /** That of the try-out. */
  readonly removedDomains: readonly string[];
  /** Name of the authority that replaces the present one. */
  readonly authority: string | null;
  /** Replaces the rules in force. */
  readonly book: RuleSetTemplate | null;
  /** What is missing, or will not work. */
  readonly findings: readonly Finding[];
}

export interface SentTestMail {
  /** For the search in mails: this mail, or one that the operator writes instead, is no older. */
  readonly sinceMs: number;
  readonly finding: Finding;
}
