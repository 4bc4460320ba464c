/** The rule set in the admin API: draft, publication and dry run. `book` is the rule set itself. */

import type { EvaluatedCondition } from '#domain/policy/analysis/explain.ts';
import type { RuleFinding } from '#domain/policy/content-facts.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import type { PlanResult } from '#domain/policy/planning/result-text.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { DryRunArrival } from '#node/mail/pipeline/dry-run/described-mail.ts';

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
  /** The version of the rule set's stream. A command must name it, and is rejected if it has changed. */
  readonly version: number;
}

/** A message file (.eml). */
export interface DryRunFile extends DryRunArrival {
  readonly bytes: Uint8Array;
  /** The envelope sender. If empty, it is taken from the header. */
  readonly sender: string;
  readonly recipients: readonly string[];
}

export interface DryRunKey {
  readonly method: SignMethod;
  /** The key's owner. */
  readonly name: string;
  /** Empty for OpenPGP. */
  readonly issuer: string;
  readonly fingerprint: string;
}

export interface DryRunCopy extends PlanResult {
  readonly deliverTo: string;
  /** Null if unencrypted, or encrypted with a PDF password. */
  readonly encryptsWith: DryRunKey | null;
  /** Null if unsigned, or if the key would have to be created. */
  readonly signsWith: DryRunKey | null;
  /** The unencrypted header; null if it is written only at send time. */
  readonly header: readonly { readonly name: string; readonly value: string }[] | null;
}

export interface DryRunDecision extends PlanResult {
  readonly recipient: string;
  readonly direction: 'outgoing' | 'incoming' | 'internal' | 'relay';
  /** Name of the deciding rule; null when none matched. */
  readonly rule: string | null;
  /** The steps that would be taken, in order, in English. */
  readonly actions: readonly string[];
  /** The same steps as codes. */
  readonly actionCodes?: readonly Reason[];
  /** Each evaluated rule, in order, with the reason for its result. */
  readonly reasons: readonly {
    readonly rule: string;
    readonly matched: boolean;
    /** The reason for the result, in English. */
    readonly why: string;
    /** The rule only counts, so a later one decides. */
    readonly isMonitor?: true;
    /** Each of its conditions, with the value that was tested. */
    readonly when: EvaluatedCondition;
  }[];
  /** What the rules up to the deciding one found in the content. Absent if they found nothing. */
  readonly content?: readonly RuleFinding[];
  /** The copies that would be sent, one for each pass of the rule. */
  readonly copies: readonly DryRunCopy[];
}

/** A picture that can be added to `knownPictures`. */
export interface FoundPicture {
  readonly sha256: string;
  /** The file name of the picture, or of the attachment that contains it. Empty if there is none. */
  readonly name: string;
  /** In pixels; 0 if unknown. */
  readonly width: number;
  readonly height: number;
  /** True if it does not make its message unreadable. False for a picture file, which is not examined. */
  readonly isReadable: boolean;
}

/** The rule set's owner. If absent, the shared rule set, which applies to organisations without their own. */
export interface RuleSetOwner {
  readonly organisation?: string | undefined;
}
