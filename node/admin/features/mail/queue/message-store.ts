/**
 * What the three places in which a message can wait have in common: the spool (spool-store.ts), the outgoing queue
 * (queue-store.ts) and the quarantine (quarantine-store.ts).
 */
import type { MessageAction } from '#domain/mail/action-spellings.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { CommandOutcome } from '#node/storage/queue/queue-command.ts';

/** A message, or its copy for some of its recipients. */
export interface WaitingMessage {
  /** Its ID in the queue or the quarantine. */
  readonly id: string;
  /** Null if there is none, or if it is not known yet. */
  readonly sender: string | null;
  /** Those whose delivery is pending. Empty if they are not known yet. */
  readonly recipients: readonly string[];
  /** A report, notice or extra copy, which never bounces. */
  readonly isReport?: boolean;
}

export interface StoreCommand<Action extends MessageAction> {
  readonly action: Action;
  /** For `bounce`, the text for the sender. If empty, the default text is used. */
  readonly text?: string | undefined;
}

/** `pending`: the command is on disk, but `send` has not reported its result. */
export type ActionOutcome = CommandOutcome | 'pending';

export interface MessageStore<Message extends WaitingMessage, Action extends MessageAction> {
  /** What is on disk now, without waiting for another process. */
  list(): Message[];
  /** Resolves when the change is on disk. It is shown in the message trace, but the caller records the event. */
  apply(message: Message, command: StoreCommand<Action>, actor: Actor): Promise<ActionOutcome>;
}
