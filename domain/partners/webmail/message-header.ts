/**
 * What stands in front of a mail in a mailbox, sealed with it: enough for the list, so that nobody has to read the whole mail. A
 * storage format: a field is only ever added.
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
  /** Attachments. */
  readonly files: number;
  /** Their names, as far as there is room; to be searched. */
  readonly fileNames?: readonly string[];
  /** Who wrote it: an answer goes there. */
  readonly writer: string;
  /** Of one that also went out as PDF: where it is answered; absent: here. */
  readonly answerAt?: string;
  /** With angle brackets, or empty. */
  readonly messageId: string;
}
