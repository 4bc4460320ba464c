/**
 * The summary that precedes a message in a mailbox and is sealed with it, so that listing does not read whole messages.
 * This is a storage format: fields may only be added.
 */
export interface MessageHeader {
  readonly v: 1;
  readonly from: string;
  readonly to: string;
  readonly cc: string;
  readonly subject: string;
  /** When it was sent, by the gateway's clock. */
  readonly atMs: number;
  readonly sizeBytes: number;
  /** The number of attachments. */
  readonly files: number;
  /** As many attachment names as fit, for searching. */
  readonly fileNames?: readonly string[];
  /** The author, who receives replies. */
  readonly writer: string;
  /** For a message that was also sent as a PDF, where to reply. If absent, replies are written in webmail. */
  readonly answerAt?: string;
  /** For a sent reply, the recipients outside the organisation who were left out. */
  readonly leftOut?: string;
  /** Lets the recipient of a PDF reply from the mailbox. `proof` authenticates `address` to the gateways. */
  readonly replyAs?: { readonly address: string; readonly proof: string };
  /** With angle brackets, or empty. */
  readonly messageId: string;
}
