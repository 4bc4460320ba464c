/**
 * Webmail, for the management: servers, accounts of partners, policy, figures. Shapes and errors as in `admin-request.ts`.
 *
 * A password is never in a row: `resetPassword` makes a new one, records who did and why, and gives it once.
 */
import type { WebmailAccountState } from '#node/partners/webmail-accounts/manage-accounts.ts';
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
