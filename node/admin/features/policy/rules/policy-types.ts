/** The rule book for the admin server: draft, publication, dry run. */

import type { EvaluatedCondition } from '#domain/policy/explain.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import type { PlanResult } from './result-text.ts';

export interface RuleBookState {
  /** The organisation has no rules of its own: what is published is the common book. */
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
    /** When it comes into force by itself, and who chose that. */
    readonly schedule?: { readonly fromMs: number; readonly by: string; readonly reason: string } | null;
  } | null;
  /** Other rules were in force before the published ones. */
  readonly canUndo: boolean;
  /** Version of the rule book's stream: a command names the one it was made for, and is refused when it has changed. */
  readonly version: number;
}

/** How a tried mail comes in. */
interface DryRunWay {
  readonly zone: 'inside' | 'outside';
  readonly listener: string;
  /** Over TLS. */
  readonly tls: boolean;
  /** The device that brings it and proves itself; absent: none. */
  readonly device?: string | undefined;
  /** Absent: now. */
  readonly receivedAtMs?: number | undefined;
}

/** What an operator states of a mail; one with these properties is composed. */
export interface DryRunMail extends DryRunWay {
  /** Empty: the report of a mail server. */
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly subject: string;
  readonly sizeBytes: number;
  readonly encrypted: boolean;
  readonly signed: boolean;
  /** A meeting request. */
  readonly calendar: boolean;
  readonly headers: readonly { name: string; value: string }[];
  readonly attachments: readonly { name: string; type: string }[];
}

/** A message file (.eml). */
export interface DryRunFile extends DryRunWay {
  readonly bytes: Uint8Array;
  /** Of the envelope; empty: as the header tells it. */
  readonly sender: string;
  readonly recipients: readonly string[];
}

export interface TriedKey {
  readonly method: SignMethod;
  /** Who it belongs to. */
  readonly name: string;
  /** Empty for OpenPGP. */
  readonly issuer: string;
  readonly fingerprint: string;
}

export interface TriedCopy extends PlanResult {
  readonly deliverTo: string;
  /** Null: none, or a PDF's password. */
  readonly encryptsWith: TriedKey | null;
  /** Null: none, or one that would be made. */
  readonly signsWith: TriedKey | null;
  /** What everybody on its way can read; null: it is written when the mail leaves. */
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
  /** Each rule that was asked, in order, and the reason for its answer. */
  readonly reasons: readonly {
    readonly rule: string;
    readonly matched: boolean;
    readonly why: string;
    /** Each of its conditions, with the value that it saw. */
    readonly when: EvaluatedCondition;
  }[];
  /** What would leave, one for each pass of the rule. */
  readonly copies: readonly TriedCopy[];
}

/** Whose rule book; absent: the common one, which decides for all who have none of their own. */
export interface Whose {
  readonly organisation?: string | undefined;
}
