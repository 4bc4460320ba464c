/** People and mail domains for the management. */
import type { RecipientCheck } from '#domain/users/mail-domain.ts';
import type { Actor, Page, PageRequest } from '#node/admin/server/api/admin-request.ts';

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

export interface UsersService {
  list(request: PageRequest): Promise<Page<PersonRow>>;
  enroll(request: { address: string; name: string }, by: Actor): Promise<void>;
  /** Everybody in a CSV or LDIF file; who is refused does not stop the others. */
  enrollList(request: { bytes: Uint8Array }, by: Actor): Promise<readonly EnrolledEntry[]>;
  /** Takes the seat; keys stay for reading old mail. */
  withdraw(request: { address: string }, by: Actor): Promise<void>;
  domains(): Promise<readonly MailDomainRow[]>;
  /** `organisation`: absent: the first one. */
  addDomain(request: { domain: string; organisation?: string | undefined }, by: Actor): Promise<void>;
  setDomainLanguage(request: { domain: string; language: MailLanguage }, by: Actor): Promise<void>;
  setRecipientCheck(request: { domain: string; check: RecipientCheck }, by: Actor): Promise<void>;
  setPublished(request: { domain: string; published: boolean }, by: Actor): Promise<void>;
  removeDomain(request: { domain: string }, by: Actor): Promise<void>;
}

// ── Policy ──────────────────────────────────────────────────────────────────────────────────────────────────────────
