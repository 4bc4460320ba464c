/**
 * The quarantine as a message store. A deletion takes effect at once. A release or a bounce is a request that `protect` picks
 * up within a second.
 */
import { type QuarantineAction, spell } from '#domain/mail/action-spellings.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { QuarantineActionRecord } from '#node/history/traces/model/trace-records.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import {
  deleteQuarantineEntry,
  type ReleaseRequest,
  requestRelease,
} from '#node/storage/spool/quarantine-folder.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import type { MessageStore, StoreCommand, WaitingMessage } from './message-store.ts';
import { findQuarantineRow, listQuarantineRows, undeliverableRows } from './quarantined-messages.ts';
import type { QuarantineRow } from './queue-types.ts';

export type QuarantinedMessage = WaitingMessage & Pick<QuarantineRow, 'spoolId' | 'rule'>;

/** `isInQueue`: an undeliverable message, which is listed with the quarantine but belongs to the queue's store. */
export type QuarantineCandidate = QuarantineRow & { readonly id: string; readonly isInQueue?: true };

const toCandidate = (row: QuarantineRow): QuarantineCandidate => ({ ...row, id: row.holdId });

export class QuarantineStore implements MessageStore<QuarantinedMessage, QuarantineAction> {
  readonly #layout: Layout;
  readonly #journal: Pick<Journal, 'write'>;

  constructor(layout: Layout, journal: Pick<Journal, 'write'>) {
    this.#layout = layout;
    this.#journal = journal;
  }

  list(): QuarantineCandidate[] {
    return listQuarantineRows(this.#layout).map(toCandidate);
  }

  /** The messages that an ID or its prefix may mean. A full ID is looked up without reading the whole quarantine. */
  listCandidates(input: string): QuarantineCandidate[] {
    const exact = findQuarantineRow(this.#layout, input);
    if (exact) return [toCandidate(exact)];
    return [
      ...this.list(),
      ...undeliverableRows(this.#layout).map(
        (row): QuarantineCandidate => ({ ...toCandidate(row), isInQueue: true }),
      ),
    ];
  }

  /** `busy`: the message cannot be deleted, because it is being released or has just been. */
  async apply(
    message: QuarantinedMessage,
    command: StoreCommand<QuarantineAction>,
    actor: Actor,
  ): Promise<'done' | 'busy' | 'too-late'> {
    if (command.action === 'delete') {
      if (!deleteQuarantineEntry(this.#layout, message.id)) return 'busy';
    } else if (!requestRelease(this.#layout, message.id, toReleaseRequest(message, command)))
      return 'too-late';
    this.trace(message, command.action, actor);
    return 'done';
  }

  /** Shows an action in the message trace. */
  trace(
    { id: holdId, spoolId, recipients }: QuarantinedMessage,
    action: QuarantineAction,
    { actor: by, reason, atMs }: Actor,
  ): void {
    const act = spell('quarantine', action).trace;
    const record: QuarantineActionRecord = {
      event: 'acted',
      act,
      atMs,
      spoolId,
      holdId,
      recipients,
      by,
      reason,
    };
    this.#journal.write(record);
  }
}

function toReleaseRequest(
  { rule }: QuarantinedMessage,
  { action, text = '' }: StoreCommand<QuarantineAction>,
): ReleaseRequest {
  if (action === 'bounce') return { pastRule: null, sendBack: { text } };
  return { pastRule: action === 'skip-rule' ? rule : null };
}
