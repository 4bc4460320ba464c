/**
 * Refines an error's `code` for callers that treat some cases specially. It is passed between the processes and threads
 * of a gateway. A process of an earlier version sends none, so the code alone must lead to a safe outcome.
 */

export type ErrorSubcode =
  /** No gateway's token has the key, so waiting will not help. */
  | 'hsm-key-lost'
  /** A token that should have the key lacks it, or no HSM is set up. */
  | 'hsm-key-missing'
  /** A token fails for another reason. */
  | 'hsm-failed'
  /** The host is too loaded for the document reader. */
  | 'reader-starved'
  /** An earlier message of the conversation is still in the spool. */
  | 'original-waiting'
  /** An external CA has not issued the sender's certificate yet. */
  | 'sender-certificate-pending';

export const errorSubcode = (error: unknown): ErrorSubcode | undefined =>
  (error as { subcode?: ErrorSubcode } | null)?.subcode;
