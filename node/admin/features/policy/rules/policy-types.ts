/** The rule set in the admin API: draft and publication. `book` is the rule set itself. */

import type { RuleSet } from '#domain/policy/rules/rule-set.ts';

export interface RuleSetState {
  /** Set if the organisation has no rules of its own, so that `published` is the shared rule set. */
  readonly isCommon?: boolean;
  readonly published: {
    readonly book: RuleSet;
    readonly position: string;
    readonly atMs: number;
    readonly by: string;
    readonly reason: string;
  } | null;
  readonly draft: {
    readonly book: RuleSet;
    readonly savedAtMs: number;
    readonly by: string;
    /** When the draft will be published automatically, and who scheduled that. */
    readonly schedule?: { readonly fromMs: number; readonly by: string; readonly reason: string } | null;
  } | null;
  /** Whether there is a previously published rule set to return to. */
  readonly canUndo: boolean;
  /** Whether senders can answer questions about recipients on a page. Otherwise they get a bounce with a confirmation code. */
  readonly hasAnswerPage: boolean;
  /** The version of the rule set's stream. A command must name it, and is rejected if it has changed. */
  readonly version: number;
}

/** The rule set's owner. If absent, the shared rule set, which applies to organisations without their own. */
export interface RuleSetOwner {
  readonly organisation?: string | undefined;
}
