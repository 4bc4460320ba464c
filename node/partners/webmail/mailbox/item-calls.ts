/** The calls with which a session lists and flags the items of its mailbox. */
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';

export interface ItemCalls {
  /** The items that the session's sign-in methods give access to, unordered. */
  listItems(params: Record<never, never>): Promise<readonly ItemRow[]>;
  /** Flags a message as read, answered or deleted. False if there is no such message; its sender may just have recalled it. */
  setFlag(params: { readonly name: string; readonly flag: 'read' | 'answered' | 'gone' }): Promise<boolean>;
}
