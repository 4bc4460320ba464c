/** What the main thread is asked: mails and mailboxes, as the notice names them. */
export interface TakeBackQuestion {
  /** The answer. */
  readonly spoolId: string;
  readonly sender: string;
  readonly letters: readonly { readonly item: string; readonly mailbox: string }[];
}
