/** The calls with which `web` lists spooled messages and acts on them. */

import type { QueueCopy } from '#node/storage/queue/queue-writer.ts';

export interface SpooledEnvelope {
  readonly sender: string | null;
  readonly recipients: readonly string[];
  /** False when there is no sender, or the sender has asked for no bounce (RFC 3461 §4.1). */
  readonly mayBounce: boolean;
}

export interface SpoolCalls {
  /** The deferred messages, grouped by reason. */
  listDeferred(
    request: Record<never, never>,
  ): Promise<{ isPaused: boolean; waits: { reason: string; spoolIds: string[] }[] }>;
  /** Null for a message that cannot be opened now. */
  envelopes(request: { spoolIds: readonly string[] }): Promise<(SpooledEnvelope | null)[]>;
  /** False while processing is paused. */
  retry(request: { spoolId: string }): Promise<boolean>;
  /** Deletes or quarantines the message, durably. False when that could not begin by `untilMs`; nothing has changed then. */
  withdraw(request: { spoolId: string; action: 'delete' | 'hold'; untilMs: number }): Promise<boolean>;
  /** Queues entries that `web` has generated, with a copy on another gateway (system-queue.ts). */
  queueSystemMail(request: { entries: readonly QueueCopy[] }): Promise<null>;
}
