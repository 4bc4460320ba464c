/**
 * Puts this gateway's messages on hold after a merge that has holds, or removals for a whole domain.
 *
 * Deleting or bouncing a domain's messages leaves no list of them, and the operator never saw those that only this gateway
 * had. They are therefore put on hold instead of being removed.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import type { HoldChange } from '#domain/mail/message-actions.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { readTraceLine, type SendRecord } from '#node/history/traces/model/trace-records.ts';
import { parseDomainPattern } from '#node/mail/send/queue/domain-pattern.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { parseSpoolIdTime, toSpoolId, unprocessedQueueId } from '#node/storage/spool/spool-id.ts';
import { readNewLines, type TailCheckpoint } from '#node/storage/trace/journal-tail.ts';
import type { OfflineMerge } from '#projections/offline-merges.ts';
import type { LocalQueue } from './local-queue.ts';
import type { QueuedRow } from './queue-types.ts';

type Merge = Pick<OfflineMerge, 'holdChanges' | 'laterReleases'>;
type Message = Pick<QueuedRow, 'queueId' | 'spoolId' | 'waiting' | 'queuedAtMs'>;

type HoldQueue = Pick<LocalQueue, 'list' | 'applyHolds'>;

/** Follows up one merge. */
export class MergedHolds {
  readonly #queue: HoldQueue;
  /** The parts for which `send` has been given a hold command. Such a command is durable, so it is given only once. */
  readonly #commandedIds = new Set<string>();
  /** The messages that have been on hold as a whole. A later part comes from an operator's release or bounce. */
  readonly #finishedIds = new Set<string>();
  /** The parts that have been seen on hold. Each is put on hold only once, because the record of its release may be late or missing. */
  readonly #confirmedIds = new Set<string>();
  #onHoldIds: string[] = [];

  constructor(queue: HoldQueue) {
    this.#queue = queue;
  }

  /** Resolves to false if a message is not on hold yet, for example because `protect` or `send` is down. */
  async apply(merge: Merge, actor: Actor): Promise<boolean> {
    if (merge.holdChanges.length === 0) return true;
    const pending = await this.#listPending(merge);
    const due = pending.filter(({ queueId }) => !this.#commandedIds.has(queueId));
    if (due.length === 0) return pending.length === 0;
    await this.#queue.applyHolds(new Set(due.map(({ queueId }) => queueId)), actor);
    for (const { queueId, isUnprocessed } of due) if (!isUnprocessed) this.#commandedIds.add(queueId);
    return (await this.#listPending(merge)).length === 0;
  }

  /** Forgets the messages that are no longer on hold. */
  async recount(merge: Merge): Promise<void> {
    if (this.#onHoldIds.length > 0) await this.#listPending(merge);
  }

  /** The queue IDs of those that are on hold. */
  listIds(): readonly string[] {
    return this.#onHoldIds;
  }

  /** Returns the parts that have yet to be put on hold. */
  async #listPending(merge: Merge): Promise<QueuedRow[]> {
    const messages = await this.#queue.list();
    const rows = messages.filter(createSelector(merge));
    for (const { queueId } of rows.filter(isOnHold)) this.#confirmedIds.add(queueId);
    // Not only those in `rows`, which lacks the other parts of a message that was resumed.
    this.#onHoldIds = messages
      .filter((message) => isOnHold(message) && this.#confirmedIds.has(message.queueId))
      .map(({ queueId }) => queueId);
    const pending = rows.filter(
      ({ queueId }) => !this.#confirmedIds.has(queueId) && !this.#finishedIds.has(toSpoolId(queueId)),
    );
    const unfinishedIds = new Set(pending.map(({ queueId }) => toSpoolId(queueId)));
    for (const id of this.#onHoldIds.map(toSpoolId)) if (!unfinishedIds.has(id)) this.#finishedIds.add(id);
    return pending;
  }
}

/**
 * Finds the messages that this gateway has delivered although one merge would have put them on hold. It follows the
 * journal of `send`, because an action on a domain names no messages to look up.
 */
export class MissedHolds {
  readonly #traceFolder: string;
  readonly #spoolIds = new Set<string>();
  /** By queue id, for the messages that an operator has put on hold here. */
  readonly #localHolds = new Map<string, 'held' | 'released'>();
  #checkpoint: TailCheckpoint | null = null;

  constructor({ trace }: Pick<Layout, 'trace'>) {
    this.#traceFolder = trace;
  }

  /** Returns their spool IDs, including those found by earlier calls. */
  async list(merge: Merge): Promise<string[]> {
    if (merge.holdChanges.length === 0) return [];
    const missesHold = createMissedHoldTest(merge);
    for (const { lines, checkpoint } of readNewLines(this.#traceFolder, 'send', this.#checkpoint)) {
      for (const record of parseSendRecords(lines))
        if (this.#followRecord(record) && missesHold(record)) this.#spoolIds.add(record.traceId);
      this.#checkpoint = checkpoint;
      await nextTurn();
    }
    return [...this.#spoolIds];
  }

  /** Returns whether the record is a delivery, other than one that follows a local release. */
  #followRecord({ event, queueId, by }: SendRecord): boolean {
    if (by === 'cluster') return false;
    if (event === 'held' || (event === 'released' && this.#localHolds.has(queueId)))
      this.#localHolds.set(queueId, event);
    return event === 'delivered' && this.#localHolds.get(queueId) !== 'released';
  }
}

/** Returns a predicate: whether the merge would have prevented a delivery. */
function createMissedHoldTest(merge: Merge): (delivery: SendRecord) => boolean {
  const findChanges = indexChanges(merge.holdChanges);
  const isAffected = createSelector(merge);
  return ({ traceId: spoolId, queueId, recipients, atMs }) => {
    const message = { queueId, spoolId, waiting: recipients, queuedAtMs: atMs };
    // A part may have left long before another part, or its domain, was put on hold.
    const isMissed = (change: HoldChange): boolean =>
      change.effect !== 'release' && ('part' in change ? namesPart(change.part, message) : change.at <= atMs);
    return findChanges(message).some(isMissed) && isAffected(message);
  };
}

const parseSendRecords = (lines: readonly string[]): SendRecord[] =>
  lines.flatMap((line) => {
    const trace = readTraceLine('send', line);
    return trace?.source === 'send' ? [trace.record] : [];
  });

const isOnHold = ({ nextAttemptMs }: QueuedRow): boolean => nextAttemptMs === null;

/** Returns a predicate: whether the merge puts a message on hold. */
function createSelector({ holdChanges, laterReleases }: Merge): (message: Message) => boolean {
  const findChanges = indexChanges(holdChanges);
  const findReleases = indexChanges(laterReleases);
  return (message) => {
    if (findReleases(message).length > 0) return false;
    const changes = findChanges(message).filter((change) => !releasesOtherPart(change, message));
    return changes.some(({ effect }) => effect === 'remove') || changes.at(-1)?.effect === 'hold';
  };
}

const namesPart = (part: string, { queueId, spoolId }: Message): boolean =>
  part === queueId || part === unprocessedQueueId(spoolId);

/** Each gateway may have split the message differently, so a hold covers all its parts. A release does not. */
const releasesOtherPart = (change: HoldChange, message: Message): boolean =>
  change.effect === 'release' && 'part' in change && !namesPart(change.part, message);

/** Returns a lookup of the changes that concern a message, in their original order. */
function indexChanges(changes: readonly HoldChange[]): (message: Message) => HoldChange[] {
  const bySpoolId = Map.groupBy(changes.entries(), ([, change]) =>
    'part' in change ? toSpoolId(change.part) : null,
  );
  const forDomains = changes.flatMap((change, index) =>
    'domain' in change ? [{ index, at: change.at, pattern: parseDomainPattern(change.domain) }] : [],
  );
  return ({ queueId, spoolId, waiting, queuedAtMs }) => {
    const acceptedAtMs = parseSpoolIdTime(spoolId) || queuedAtMs; // The id of a notification has no time.
    const indexes = [
      ...(bySpoolId.get(toSpoolId(queueId)) ?? []).map(([index]) => index),
      ...forDomains
        .filter(({ at, pattern }) => acceptedAtMs <= at && waiting.some(pattern.matches))
        .map(({ index }) => index),
    ];
    return indexes.sort((a, b) => a - b).map((index) => changes[index]!);
  };
}
