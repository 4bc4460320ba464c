/** Records operators' actions on waiting messages in the event log or, without a quorum, in the offline journal. */
import { isRemoval, spell } from '#domain/mail/action-spellings.ts';
import {
  domainQueueStream,
  type MessageActed,
  messageActionsDecider,
  messageStream,
  type RecordAction,
} from '#domain/mail/message-actions.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { performOrJournal } from '#node/admin/server/api/offline-actions.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import type { WaitingMessage } from './message-store.ts';
import type { DomainActionRequest } from './queue-types.ts';

type RecorderDeps = Parameters<typeof performOrJournal>[0];
type EventType = MessageActed['type'];

export class ActionRecorder {
  readonly #deps: RecorderDeps;

  constructor(deps: RecorderDeps) {
    this.#deps = deps;
  }

  /** Rejects if the event cannot be recorded. The action must not run then. */
  record(
    type: EventType,
    { id, sender, recipients }: WaitingMessage,
    actor: Actor,
    skippedRule: string | null = null,
  ): Promise<void> {
    const details = { part: id, sender, recipients, at: actor.atMs };
    const event =
      type === 'HeldMailReleased' ? { type, pastRule: skippedRule, ...details } : { type, ...details };
    return this.#append(messageStream(extractSpoolId(id) ?? id), event, actor);
  }

  /** Harmless actions run even if they cannot be recorded, because mail must keep flowing. The trace still shows them. */
  recordIfPossible(type: EventType, message: WaitingMessage, actor: Actor): Promise<void> {
    return this.#tolerateRefusal(this.record(type, message, actor), type, message.id, actor);
  }

  /** Rejects if a removal cannot be recorded. The other actions are harmless and run anyway. */
  recordForDomain(
    { action, domain }: DomainActionRequest,
    messageCount: number,
    actor: Actor,
  ): Promise<void> {
    const act = spell('queue', action).api;
    const event = { type: 'DomainQueueActed', act, domain, mails: messageCount, at: actor.atMs } as const;
    const recording = this.#append(domainQueueStream(domain.toLowerCase()), event, actor);
    return isRemoval(action) ? recording : this.#tolerateRefusal(recording, act, domain, actor);
  }

  #append(stream: string, action: RecordAction['action'], actor: Actor): Promise<void> {
    return performOrJournal(
      this.#deps,
      messageActionsDecider,
      stream,
      { type: 'RecordAction', action },
      actor,
    );
  }

  async #tolerateRefusal(recording: Promise<void>, type: string, id: string, actor: Actor): Promise<void> {
    try {
      await recording;
    } catch (error) {
      if (!(error instanceof AdminRefusal) || error.code === 'ends-downgrade') throw error;
      this.#deps.log.warn(
        { type, id, by: actor.actor, reason: actor.reason, error: error.message },
        'done, not recorded',
      );
    }
  }
}
