/** Decisions of before for the management: why one was as it was, and what a draft of the rules would have made of them. */

import type { Change } from '#node/admin/features/policy/records/changed-decision.ts';
import type { ReplayedDecision } from '#node/admin/features/policy/records/replay-decision.ts';

export interface Replay {
  readonly spoolId: string;
  readonly recipients: readonly (ReplayedDecision & {
    /** Where its record lies; empty on a gateway on its own. */
    readonly gateway: string;
  })[];
  /** Nothing is recorded of the decision about them. */
  readonly missing: readonly string[];
  /** Gateways that gave no answer: what is missing may lie there. */
  readonly silent: readonly string[];
}

export interface ComparedGroup extends Change {
  readonly recipients: number;
  /** Of them, for whom a key would have been looked for first; what would have been found is not known. */
  readonly looksForKey: number;
  /** The newest ones. */
  readonly examples: readonly {
    readonly spoolId: string;
    readonly atMs: number;
    readonly recipient: string;
  }[];
}

export interface DraftComparison {
  /** What was looked at. */
  readonly mails: number;
  readonly recipients: number;
  /** When the oldest of them was decided; null: there are none. */
  readonly sinceMs: number | null;
  readonly changed: number;
  /** What matters most comes first. */
  readonly groups: readonly ComparedGroup[];
  /** Recipients about whom the draft asks for what was not recorded, as `UnknownRecipient` says it. */
  readonly unknown: readonly { readonly asked: string; readonly recipients: number }[];
  /** Gateways that gave no answer: their mails are missing. */
  readonly silent: readonly string[];
  /** `protect.decisionsKeptDays` of this gateway. */
  readonly keptDays: number;
}
