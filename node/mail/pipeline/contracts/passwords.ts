/**
 * The requests for a recipient's PDF password or webmail mailbox.
 *
 * A pair is one sender and one recipient, who share a PDF password. The messenger is an external service, such as an SMS gateway,
 * that delivers passwords to recipients.
 */

import type { Language } from '#domain/kernel/language.ts';
import type { EarlierNotice } from '#domain/mail/stages.ts';
import type { PasswordProblem } from '#domain/partners/pdf/password-form.ts';
import type { PdfPasswordOrigin } from '#domain/partners/pdf/pdf-pair.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import type { PdfSubjectCommands } from '#domain/partners/pdf/subject-commands.ts';
import type { TemplateRecord } from '#domain/partners/pdf/template-record.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import type { CodeKeys } from '#node/pki/keys/restricted-ports.ts';

/** Gets a recipient's webmail mailbox, creating it if necessary. */
export interface MailboxRequest {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipient: string;
  /** The message's `Content-Language`, which applies if the recipient has chosen no language. */
  readonly language?: Language | undefined;
  /** The sender requested a password reset. */
  readonly reset: boolean;
  /** The methods that open the message; by default, the password. */
  readonly signIn?: readonly SignInMethod[];
  /** Another gateway has decided the message. No account or password is created, because nobody would be notified. */
  readonly isResumed?: boolean;
  /** The sender gets a proof of delivery, which needs a notification about this message alone. */
  readonly hasProof?: boolean;
}

/** Waiting for the recipient to choose a password, or for the event log or the messenger to become available. */
interface Deferral {
  readonly kind: 'deferred';
  /** The reason for the wait. */
  readonly reason: 'registration' | 'quorum' | 'messenger';
  /** When the registration period ends. */
  readonly untilMs: number;
}

export type MailboxResponse = { readonly senderLanguage: Language } & (
  | {
      readonly kind: 'ready';
      readonly record: MailboxRecord;
      /** The names of the webmail servers. Each gets the message. */
      readonly servers: readonly string[];
      /** Where `keys` finds the generated password in the event log. */
      readonly stream: string;
      /** The version of the event that holds the password. */
      readonly password: number;
      /** The version of the event that created the account. */
      readonly opened: number;
      /** Equal to `password` if that is still valid and consists of digits, otherwise 0. */
      readonly numericPassword: number;
      /** Present if a code opens the message. */
      readonly codes?: { readonly publicKeys: CodeKeys };
      /** The recipient has no password that opens the message, and will use a code. */
      readonly isCodeOnly?: true;
      /** Created for this message, so its sender gets the password. */
      readonly isNew: boolean;
      /** The password replaces an earlier one. */
      readonly isRenewed: boolean;
      /** The recipient has since chosen their own password. */
      readonly hasOwnPassword: boolean;
      /** Who gives the recipient the initial password; null if the messenger or an operator does. */
      readonly sharedBy: string | null;
      readonly delivery: PdfPolicy['delivery'];
      readonly partnerLanguage: Language;
      /** The sign-in URL. */
      readonly url: string;
      /** See `messageLink`. */
      readonly linkKey: Uint8Array | null;
      readonly keepDays: number;
      /** If another message was announced recently, when to announce this one if it is still unread; null for immediately. */
      readonly announceAtMs: number | null;
      readonly earlierNotices?: readonly EarlierNotice[];
    }
  | Deferral
);

/**
 * Gets the password and related settings for one recipient's PDF. The response only refers to the password; the worker
 * fetches it from `keys`.
 */
export interface PdfPasswordRequest {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipient: string;
  /** The sender of an existing pair (an address or `*`); null to derive it from the policy. */
  readonly pairSender: string | null;
  readonly receivedAtMs: number;
  readonly messageId: string;
  readonly subject: string;
  /** The message's `Content-Language`, which applies if the recipient has chosen no language. */
  readonly language?: Language | undefined;
  readonly commands: PdfSubjectCommands;
  /** The password that a previous gateway used for this message. It applies even if it has since been replaced. */
  readonly version?: number | undefined;
  /** From the message's header: the recipient's display name, the Reply-To addresses, and those in To and Cc. */
  readonly addresses: {
    readonly name?: string | undefined;
    readonly replyTo: readonly string[];
    readonly others: readonly string[];
  };
  /** The methods that the rule allows. The PDF's own password always works. */
  readonly signIn: readonly SignInMethod[];
  /** Set if the attachments go to webmail, where the PDF's password is to open them. */
  readonly filesSignIn?: readonly SignInMethod[] | undefined;
}

export interface PdfOnline {
  /** The names of the webmail servers. */
  readonly servers: readonly string[];
  /** Their public URL. */
  readonly url: string;
  readonly untilMs: number;
  /** The last page of the PDF links to it. Otherwise it exists only for its attachments. */
  readonly hasButton: boolean;
  readonly allowsReply: boolean;
  /** For the short link's card (node/partners/webmail/protocol/pdf-link.ts). */
  readonly username: string;
  /** A sealed token that authorises a reply. */
  readonly proof: string;
  /** Null while a webmail server is too old for short links. */
  readonly linkKey: Uint8Array | null;
  /** The methods that open a second copy in the recipient's account; null if there is to be none. */
  readonly accountSignIn: readonly SignInMethod[] | null;
}

interface PdfLanguages {
  /** For notices to the sender. */
  readonly senderLanguage: Language;
  /** For the PDF and the messages that accompany it. */
  readonly partnerLanguage: Language;
  /** Why the password given in the subject was not used. */
  readonly subjectPasswordProblem: PasswordProblem | null;
}

export type PdfPasswordResponse = PdfLanguages &
  (
    | {
        readonly kind: 'ready';
        readonly stream: string;
        /** The version of the event that holds the password. */
        readonly version: number;
        readonly origin: PdfPasswordOrigin;
        /** Generated for this message, so its sender is notified. */
        readonly isNew: boolean;
        /** The password replaces an earlier one. */
        readonly isRenewed: boolean;
        /** When the password was issued. Present if the sender or the recipient may have got another one since. */
        readonly issuedAtMs?: number;
        readonly earlierNotices?: readonly EarlierNotice[];
        /** How a generated password reaches the recipient. */
        readonly delivery: PdfPolicy['delivery'];
        readonly template: TemplateRecord;
        /** The target of the reply button; null if there is none. */
        readonly reply: { readonly url: string; readonly untilMs: number } | null;
        /** Set if the message can also be read on the webmail servers. */
        readonly online: PdfOnline | null;
      }
    | (Deferral & {
        /** The registration link; null if this message does not trigger the invitation. */
        readonly invitationLink: string | null;
      })
  );
