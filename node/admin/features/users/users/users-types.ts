/** People and mail domains for the management. */
import type { RecipientCheck } from '#domain/users/mail-domain.ts';

export interface PersonRow {
  readonly address: string;
  readonly name: string;
  readonly enrolled: boolean;
  /** 1: has such keys. Revoked and ended ones count, too: the next mail brings others. */
  readonly smime: number;
  readonly openpgp: number;
  readonly sinceMs: number;
}

export type MailLanguage = 'en' | 'de' | 'nl' | 'fr';

export interface MailDomainRow {
  readonly domain: string;
  readonly organisation?: string;
  /** Of the status and the reports that its people get. */
  readonly language: MailLanguage;
  /** How recipients in it are judged before a mail from outside is taken. */
  readonly recipientCheck: RecipientCheck;
  /** Whether the key server gives the keys of its people to strangers; null: this gateway has none. */
  readonly published: boolean | null;
  readonly people: number;
  readonly sinceMs: number;
}

/** What became of one line of a list. */
export interface EnrolledEntry {
  readonly address: string;
  readonly outcome: 'enrolled' | 'already-known' | 'refused';
  /** Why it was refused. */
  readonly note: string;
}

// ── Policy ──────────────────────────────────────────────────────────────────────────────────────────────────────────
