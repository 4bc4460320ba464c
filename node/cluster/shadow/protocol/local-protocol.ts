/**
 * The calls about copies that a gateway's processes make to its `peer` process.
 *
 * There are two sockets, because a socket's token grants access to all its calls. `receive` can only request a copy.
 * `send` and `protect` can only report progress and check whether a message may be sent.
 */
import type { FenceExtension } from './fence-file.ts';

/** For `receive` and the portal back end. */
export interface ShadowCalls {
  /**
   * Resolves when another gateway has stored the message durably. If `bytes` is null, it is read from the complete
   * `<spoolId>.tmp`.
   */
  copy(request: CopyRequest): CopyReply;
  /** Whether a message would get its copy now. */
  canCopy(): boolean;
  /** Whether the gateway accepts mail; null until the state of the cluster is known. */
  accepting(): boolean | null;
  /** Whether no other gateway responds. */
  lacksReplicaTarget(): boolean;
}

export interface CopyRequest {
  readonly spoolId: string;
  readonly sizeBytes: number;
  readonly bytes: Uint8Array | null;
}

export interface CopyReply {
  /** `deposed`: another gateway may now own the message, so this one must not reply 250. */
  readonly outcome: 'copied' | 'none' | 'deposed';
}

/** A recipient after the pipeline, with the queue entries that serve it. */
export interface DecidedRecipient {
  readonly recipient: string;
  readonly copies: readonly { readonly queueId: string; readonly deliverTo: string }[];
  /** Delivering these queue entries alone does not finish the recipient. */
  readonly isIncomplete: boolean;
}

export type ProgressNotification =
  /** From `protect`: the pipeline has finished. `queued` lists all queue entries and reports made from the message. */
  | {
      readonly type: 'decided';
      readonly spoolId: string;
      readonly recipients: readonly DecidedRecipient[];
      readonly queued: readonly string[];
      /** Part of the message was quarantined. */
      readonly hasQuarantinedPart: boolean;
      /** The encrypted outcome and notices, for the holder (progress.ts). */
      readonly markers?: readonly string[];
    }
  /** From `send`: a next hop has accepted the message for these recipients. */
  | {
      readonly type: 'delivered';
      readonly spoolId: string;
      readonly queueId: string;
      readonly to: readonly string[];
    }
  /** From `send`: a report about the message was queued. `bounced` lists the recipients if an operator bounced it. */
  | {
      readonly type: 'reported';
      readonly spoolId: string;
      readonly queueId: string;
      readonly bounced?: readonly string[];
      /** For a proof of delivery: the sealed request, for the holder (progress.ts). */
      readonly markers?: readonly string[];
    }
  /** From `send`: this entry has left the queue. From `protect`: these proofs of delivery have been issued. */
  | { readonly type: 'dequeued'; readonly spoolId: string; readonly queueId: string };

/** For `send` and `protect`. */
export interface ProgressCalls {
  /** Reports a batch of progress notifications. */
  notify(request: { notifications: readonly ProgressNotification[] }): void;
  verdicts(request: { ids: readonly string[] }): VerdictsReply;
  /** Fetches the fence extension (fence-file.ts). */
  extension(): FenceExtension | null;
}

/** `drop`: another gateway has the message. `wait`: not known yet. */
export type Verdict = 'proceed' | 'wait' | 'drop';

export interface VerdictsReply {
  /** In the order of the ids. */
  readonly verdicts: readonly Verdict[];
}

export const NOTIFICATIONS_MAX = 2000; // Per call.
