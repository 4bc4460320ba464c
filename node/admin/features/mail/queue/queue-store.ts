/** The outgoing queue as a message store. It is listed from its journal, and actions are commands that `send` picks up. */
import { type QueueAction, spell } from '#domain/mail/action-spellings.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import {
  type CommandOutcome,
  type CommandResult,
  runQueueCommand,
} from '#node/storage/queue/queue-command.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import type { ActionOutcome, MessageStore, StoreCommand, WaitingMessage } from './message-store.ts';
import type { DomainActionRequest } from './queue-types.ts';
import { toWaitingMessage } from './queued-messages.ts';

export class QueueStore implements MessageStore<WaitingMessage, QueueAction> {
  readonly #layout: Layout;

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  list(): WaitingMessage[] {
    const { journaled, unjournaledIds } = listQueue(this.#layout);
    return [
      ...journaled.map((state) => ({ ...toWaitingMessage(state), isReport: state.kind !== 'mail' })),
      ...unjournaledIds.map((id) => ({ id, sender: null, recipients: [] })),
    ];
  }

  async apply(
    { id: queueId }: WaitingMessage,
    { action, text }: StoreCommand<QueueAction>,
    actor: Actor,
  ): Promise<ActionOutcome> {
    const { command } = spell('queue', action);
    const result = await runQueueCommand(
      this.#layout,
      { command, queueId, ...toFields(text, actor) },
      Date.now(),
    );
    return (Object.keys(result ?? {}) as CommandOutcome[])[0] ?? 'pending';
  }

  /** Resolves to null if the command is on disk but `send` has not reported its result. */
  applyToDomain({ action, domain, text }: DomainActionRequest, actor: Actor): Promise<CommandResult | null> {
    const act = spell('queue', action).command;
    return runQueueCommand(
      this.#layout,
      { command: 'each', act, domain, ...toFields(text, actor) },
      Date.now(),
    );
  }
}

/** An empty text is left out, because most commands do not allow the field. */
const toFields = (
  text: string | undefined,
  { actor: by, reason }: Actor,
): { by: string; reason: string; text?: string } => (text ? { by, reason, text } : { by, reason });
