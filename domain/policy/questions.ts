/**
 * The questions that a sender is asked about doubtful recipients, and the facts behind them (ADR 0040). Decision records and
 * quarantined messages store these types, so fields may only be added. Pure.
 */

import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';

/** Both count from when the question was asked. Three days let a question from Friday wait until Monday. */
export const REMIND_AFTER_MS = 4 * HOUR_MS;
export const EXPIRE_AFTER_MS = 3 * DAY_MS;

/** The default rule asks about a message with more external addresses than this in To and Cc. */
export const VISIBLE_RECIPIENTS_DEFAULT = 25;

/** What the history of the sender's organisation says about an external recipient. */
export interface CorrespondentFacts {
  /** A message has been delivered to the address, or a sender has confirmed it. */
  readonly isKnown: boolean;
  /**
   * Set if the address is not known, and resembles a known address or domain, an own domain or a large provider's. If its domain
   * misspells one of the last two, it is set even for a known address, until a sender has confirmed that address.
   */
  readonly lookAlike?: LookAlike | undefined;
  /** The address is unknown and resembles none here, but a gateway's history is out of reach. It counts as a look-alike. */
  readonly isUncertain?: true | undefined;
  /** The author has confirmed before that this message's visible recipients may see each other. */
  readonly isListConfirmed?: true | undefined;
}

export interface LookAlike {
  /** The address that was probably meant. Absent if it would reveal an address or a domain that the author has not used. */
  readonly suggestion?: string | undefined;
}

/** `rule`: the rule asks for another reason than the history of the address. */
export interface AddressQuestion extends LookAlike {
  readonly topic: 'address';
  readonly doubt: 'look-alike' | 'first-contact' | 'rule';
}

/** Asked once for all recipients of a message. */
export interface ListQuestion {
  readonly topic: 'list';
  /** The number of external addresses in To and Cc. */
  readonly count: number;
}

export type Question = AddressQuestion | ListQuestion;
export type QuestionTopic = Question['topic'];

/** A question as its sender sees it. `recipient` is set for a question about an address. */
export type SenderQuestion = (AddressQuestion & { readonly recipient: string }) | ListQuestion;

export const ANSWERS = ['send', 'discard', 'expired'] as const;
export type Answer = (typeof ANSWERS)[number];
export type Answers = Readonly<Partial<Record<QuestionTopic, Answer>>>;

/** The state of the questions about one recipient. */
export interface QuestionFacts {
  /** How the author can answer: on a page, by sending the message again with a code, or not at all, like an application. */
  readonly channel: 'page' | 'code' | 'none';
  /** False if a bounce would reach nobody. */
  readonly canBounce: boolean;
  /** A valid confirmation code counts as `send`. */
  readonly answers: Answers;
  /** When the questions were first asked, or are about to be. */
  readonly askedAtMs: number;
}

/** What a quarantined message waits for. */
export interface QuestionWait {
  /** The ids of its open questions. */
  readonly ids: readonly string[];
  /** Absent once the sender has been reminded. */
  readonly remindAtMs?: number | undefined;
  readonly expiresAtMs: number;
}

export const QUESTION_EMAILS = ['question', 'reminder'] as const;
export type QuestionEmailKind = (typeof QUESTION_EMAILS)[number];

/** Part of the email's queue id, by which a trace recognises it. `recipients` are those of the message's envelope. */
export const questionEmailKey = (kind: QuestionEmailKind, recipients: readonly string[]): string =>
  `${kind} ${recipients.join(' ')}`;
