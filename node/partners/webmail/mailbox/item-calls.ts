/** The calls with which a session lists and flags the items of its mailbox. */
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';

export interface ItemCalls {
  /** Those that the session's methods open, unordered. */
  items(params: Record<never, never>): Promise<readonly ItemRow[]>;
  /** Flags a message as read, answered or deleted. False if there is no such message; its sender may just have recalled it. */
  mark(params: { readonly name: string; readonly what: 'read' | 'answered' | 'gone' }): Promise<boolean>;
}
