/** The plan for one recipient: which rule applied, which copies are sent and how each is protected, or why none is sent. Pure. */

import type { FailureName } from '#domain/kernel/outcome.ts';
import type { HeaderEdit, Pass } from '../actions.ts';
import type { RuleFinding } from '../content-facts.ts';
import type { MailFacts, Method, SignMethod, VerifiedTlsLevel } from '../facts.ts';
import type { Question, QuestionTopic } from '../questions.ts';
import type { Reason } from '../reasons.ts';
import { serialiseFacts } from '../recorded-facts.ts';
import type { SignInMethod } from '../sign-in-methods.ts';
import type { Stripping } from '../steps/automatic-messages.ts';
import type { SideEffects } from '../steps/side-effects.ts';

/** `if-possible`: send without a timestamp rather than delay the message. */
export type TimeStampRequirement = 'if-possible' | 'required';

/** Sign with the keys of the author's domain: always, or with `domain-if-needed` only if the author has none. */
export type DomainSigningMode = 'domain' | 'domain-if-needed';

export interface Protection {
  /** For a PDF, the method that signs the cover message. */
  readonly sign: SignMethod | null;
  readonly signForm: 'clear' | 'opaque';
  /** A webmail message is not signed itself; this method signs the email that announces it. */
  readonly signsNotification?: SignMethod;
  /** The From address, if its keys sign instead of the author's. */
  readonly signer?: string;
  /** The rule always signs, but the author may not sign as From. The author is notified. */
  readonly lacksSignature?: true;
  /** Whether the signature is timestamped. Default: no. */
  readonly timeStamp?: TimeStampRequirement;
  /** Default: the author's own keys. */
  readonly signAs?: DomainSigningMode;
  readonly encrypt: Method | null;
  /** For `tls`: how the next server must be authenticated. */
  readonly tlsLevel?: VerifiedTlsLevel;
  /** Only a precautionary rule asks for the encryption, so it binds no later decision (plan-precaution.ts). */
  readonly isPrecaution?: true;
  /** Methods that the rule prefers but that are not currently possible. */
  readonly preferred?: readonly Method[];
  /** `hidden` replaces the subject outside the encryption (RFC 9788). */
  readonly headers: 'copied' | 'hidden';
  /** Encrypt to a key held by the recipient's mail client. Default: any known key of the recipient. */
  readonly toClient?: true;
  /** For webmail and PDF, how the recipient may sign in, strongest first. Default: with a password. */
  readonly signIn?: readonly SignInMethod[];
  /** An automatic message is not encrypted, but rebuilt without the sensitive content. */
  readonly stripping?: Stripping;
}

/** One copy of the message, produced by one pass (one of a rule's lists of actions). */
export interface Copy {
  readonly deliverTo: string;
  /** The absent user for whom `deliverTo` is a delegate. */
  readonly deputyFor?: string;
  /** `deputyFor` is the reader's own former address, so the copy is not marked as a delegate's. */
  readonly isSameUser?: true;
  /** The address whose keys protect the copy. Default: the recipient, even if the copy is delivered elsewhere. */
  readonly protectFor?: string;
  /** The copy is delivered exactly as it was received. */
  readonly untouched: boolean;
  /** The recipient is itself the archive that the pass delivers to, so even the subject stays as it is. */
  readonly isJournal?: true;
  /** Decrypt whatever can be decrypted for this recipient. */
  readonly decrypt: boolean;
  readonly verify: {
    readonly tagSubject: boolean | 'problems';
    /** Where the report is inserted into the body, if at all. */
    readonly inBody?: 'top' | 'bottom';
    /** Clear signatures are removed after verification. */
    readonly removeSignature?: true;
  } | null;
  readonly protection: Protection;
  readonly headerEdits: readonly HeaderEdit[];
  /** The attachments are moved to webmail and replaced with a link. */
  readonly linksFiles?: true;
  /** The PDF only names the attachments, because its reader has sent them. */
  readonly omitsFiles?: true;
  /** For a webmail message. Default: the retention period. */
  readonly expiresAfterDays?: number;
  /** How the recipient may sign in for the linked files. Default: with a password. */
  readonly filesSignIn?: readonly SignInMethod[];
  /** The kinds of the author's keys to attach. */
  readonly keys?: readonly SignMethod[];
  /** The name of the route that replaces the mailer table's choice. */
  readonly route?: string;
}

export interface RecipientPlan {
  readonly recipient: string;
  /** The name of the rule that applied, or null if none did. */
  readonly rule: string | null;
  /** Set if several rules were combined, because no rule in the rule set then has these passes. */
  readonly passes?: readonly Pass[];
  readonly copies: readonly Copy[];
  /** The final disposition of the message. `hold` is quarantine, and `back-to-sender` a bounce. */
  readonly end:
    | { readonly kind: 'delivered' }
    | { readonly kind: 'deleted' }
    | {
        readonly kind: 'hold';
        readonly reason: string;
        /** The message is released when one of these methods becomes possible for the recipient. */
        readonly waitsFor?: readonly Method[];
        /** Quarantined by the rule's `hold` action. An operator may release the message past that rule. */
        readonly byRule?: true;
        /** The finding that an operator overrides by releasing the message, instead of the rule. */
        readonly override?: string;
      }
    | { readonly kind: 'back-to-sender'; readonly failure: FailureName; readonly text: string };
  /** The kinds of the author's keys to send to this recipient in a separate message. */
  readonly keysApart?: readonly SignMethod[];
  /** The notifications and key generation that the rule requests. Absent if there are none. */
  readonly asks?: SideEffects;
  /** The sender gets a proof of delivery for the recipient's own copy. */
  readonly proof?: { readonly timeStamp?: TimeStampRequirement };
  /** A rule needs missing directory data (plan-uncertain.ts), so the message waits. `why` is the reason. */
  readonly inDoubt?: { readonly waitMs: number; readonly why: string };
  /** Set to the reason if the plan depends on a failed lookup (plan-failed-lookup.ts). The plan then applies only after a wait. */
  readonly awaitsLookup?: Reason;
  /** The open questions for which the copies are withheld (plan-questions.ts). */
  readonly questions?: readonly Question[];
  /** The result of the other rules, which those questions, their answers or a wait for the history have replaced. */
  readonly withheld?: Pick<RecipientPlan, 'copies' | 'end'>;
  /** The questions that the sender has answered with `send`. */
  readonly confirmed?: readonly QuestionTopic[];
  /** The fact `correspondent` is missing. If it is `required`, the plan must not be carried out. Otherwise only monitor mode needs it. */
  readonly needsCorrespondents?: 'required' | 'optional';
  /** The rules were evaluated as if the subject contained no commands (variants.ts). */
  readonly ignoresCommands?: true;
  /** The rules were evaluated with the command `secure` added (raise-to-floor.ts). */
  readonly addsSecureCommand?: true;
  /** The recipient's copy takes a later method, because the first would exceed a size limit (plan-size.ts). */
  readonly changesMethodForSize?: true;
  /** The content findings of the rules up to this one. */
  readonly content?: {
    readonly findings: readonly RuleFinding[];
    /** The outcome or the method would otherwise be different. */
    readonly isDecisive: boolean;
    /** It is decisive, and the rule set has notices on. */
    readonly notifiesSender?: boolean;
  };
  /** The steps of the decision, in order, for the trace. */
  readonly reasons: readonly Reason[];
}

/** The encryption of the message itself. `tls` protects only the connection. */
export const contentEncryption = (method: Method | null): Exclude<Method, 'tls'> | null =>
  method === 'tls' ? null : method;

export const UNPROTECTED: Protection = { sign: null, signForm: 'clear', encrypt: null, headers: 'copied' };

/** A message with neither sender nor author cannot be bounced. It is quarantined so that it is not lost. */
export function bounceOrQuarantine(
  mail: MailFacts,
  failure: FailureName,
  text: string,
): RecipientPlan['end'] {
  if (mail.sender === null && mail.author === null)
    return { kind: 'hold', reason: `${failure}, and there is no sender to return it to` };
  return { kind: 'back-to-sender', failure, text };
}

export const lacksKey = ({ end }: RecipientPlan): boolean =>
  end.kind === 'back-to-sender' && end.failure === 'recipient-key-missing';

export const withReasons = (plan: RecipientPlan, ...steps: Reason[]): RecipientPlan => ({
  ...plan,
  reasons: [...plan.reasons, ...steps],
});

/** Equal for plans that have the same effect. */
export const planEffectKey = ({ copies, end, keysApart, asks }: RecipientPlan): string =>
  serialiseFacts([copies, end, keysApart, asks]);
