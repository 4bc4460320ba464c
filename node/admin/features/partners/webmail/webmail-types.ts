/**
 * Webmail, for the management: servers, accounts of partners, policy, figures. Shapes and errors as in `admin-request.ts`.
 *
 * A password is never in a row: `resetPassword` makes a new one, records who did and why, and gives it once.
 */
import type { WebmailPolicy } from '#domain/partners/webmail/webmail-policy.ts';
import type { Actor, Page, PageRequest } from '#node/admin/server/api/admin-request.ts';
import type {
  WebmailAccountEventRow,
  WebmailAccountRow,
  WebmailAccountState,
} from '#node/partners/webmail-accounts/manage-accounts.ts';
import type { WebmailServerState } from '#node/storage/queue/webmail-state.ts';
import type { MessageStatistics } from './message-statistics.ts';

export interface WebmailServerRow {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly sinceMs: number;
  /** As this gateway finds it; null: it was just added. */
  readonly health: Omit<WebmailServerState, 'name'> | null;
}

export interface WebmailStatistics extends MessageStatistics {
  readonly byState: Readonly<Record<WebmailAccountState, number>>;
  /** What lies in the mailboxes; null: no server has told yet. */
  readonly items: number | null;
  readonly itemsBytes: number | null;
  /** What partners have written, and could not be taken into the mail line. */
  readonly refusedPosts: number;
}

export interface WebmailService {
  servers(): Promise<readonly WebmailServerRow[]>;
  /** `token`: as the server has shown it. */
  addServer(request: { name: string; token: string }, by: Actor): Promise<void>;
  removeServer(request: { name: string }, by: Actor): Promise<void>;
  policy(): Promise<WebmailPolicy>;
  setPolicy(request: { policy: WebmailPolicy }, by: Actor): Promise<void>;
  accounts(
    request: PageRequest & { readonly state: WebmailAccountState | null },
  ): Promise<Page<WebmailAccountRow>>;
  /** Newest first. */
  history(request: { readonly address: string }): Promise<readonly WebmailAccountEventRow[]>;
  /** No mail is lost with the password before it. */
  resetPassword(request: { readonly address: string }, by: Actor): Promise<{ readonly password: string }>;
  /** A closed account: what still lies in the mailbox can be read again. */
  reopen(request: { readonly address: string }, by: Actor): Promise<{ readonly password: string }>;
  close(request: { readonly address: string }, by: Actor): Promise<void>;
  /** What the partner has set up behind the password; the password stays. */
  removeSecondStep(request: { readonly address: string }, by: Actor): Promise<void>;
  /** Of an unread letter; its sender is told what became of it when the servers have answered. */
  recall(request: { readonly spoolId: string; readonly recipient: string }, by: Actor): Promise<void>;
  statistics(): Promise<WebmailStatistics>;
}
