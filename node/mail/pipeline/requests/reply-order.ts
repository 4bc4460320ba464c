/** Keeps a reply from being decided before the gateway can know whether its conversation is protected. */

import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';
import { type ClusterView, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { type Identity, mayRepeat, type Original, OriginalIndex } from './original-index.ts';
import { UnreadMessages } from './unread-messages.ts';

/** Other gateways offer their marks every two seconds (node/cluster/peer/conversation-replication.ts). */
const CATCH_UP_MS = 5000;

/** A word and a colon, as in `Re:` or `AW :`. */
const SUBJECT_PREFIX = /\p{L} ?[:\uff1a]/u;

/** Why a reply is deferred. */
export interface ReplyWait {
  readonly reason: string;
  readonly subcode?: ErrorSubcode;
}

const CATCHING_UP: ReplyWait = { reason: 'the gateway is catching up on protected conversations' };
const UNREAD: ReplyWait = {
  reason: 'an earlier message, which may belong to the conversation, has not been read yet',
};
const ORIGINAL_WAITING: ReplyWait = {
  reason: 'an earlier message of the conversation is still waiting',
  subcode: 'original-waiting',
};

export class ReplyOrder {
  readonly #nowMs: () => number;
  readonly #unread: UnreadMessages;
  readonly #originals = new OriginalIndex();
  /** The original that each reply found in the spool at its latest attempt. */
  readonly #awaited = new Map<string, string>();
  /** Whether each other gateway was present in the latest view. */
  #presence = new Map<string, boolean>();
  #caughtUpAtMs = -Infinity;

  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
    this.#unread = new UnreadMessages(nowMs);
  }

  /** A gateway that is seen for the first time, or again, may have marks that this one lacks. */
  updateCluster(view: Pick<ClusterView, 'self' | 'quorum' | 'members'>): void {
    const previous = this.#presence;
    this.#presence = new Map(listOtherGateways(view).map(({ node, alive }) => [node, view.quorum && alive]));
    for (const [node, isPresent] of this.#presence)
      if (!previous.has(node) || (isPresent && !previous.get(node)))
        this.#caughtUpAtMs = this.#nowMs() + CATCH_UP_MS;
  }

  /** The gateway is in a cluster but reaches no other gateway, so it may have missed any number of marks. */
  get isPartitioned(): boolean {
    return this.#presence.size > 0 && ![...this.#presence.values()].includes(true);
  }

  /** The message waits for a worker, where a smaller one may overtake it. */
  enqueue(spoolId: string): void {
    this.#unread.enqueue(spoolId);
  }

  /** The message enters a worker. */
  enter(spoolId: string): void {
    this.#awaited.delete(spoolId);
    if (this.#originals.get(spoolId) === undefined) this.#unread.startParsing(spoolId);
  }

  /** Without `identity`, no reply waits for the message. */
  identify(spoolId: string, identity?: Identity): void {
    const wasUnread = this.#unread.finishParsing(spoolId);
    if (wasUnread && identity !== undefined) this.#originals.add(spoolId, identity);
  }

  /** The message has left the spool. */
  remove(spoolId: string): void {
    this.#awaited.delete(spoolId);
    if (!this.#originals.delete(spoolId)) this.#unread.dequeue(spoolId);
  }

  /** Records why the message is deferred. A reply that is deferred for another reason does not wait for its original yet. */
  defer(spoolId: string, subcode: ErrorSubcode | undefined): void {
    if (subcode !== 'original-waiting') this.#awaited.delete(spoolId);
  }

  /** The spool id of the earlier message that this one waits for, if any. */
  findAwaited(spoolId: string): string | undefined {
    return this.#awaited.get(spoolId);
  }

  /** Why marks may still be added to these keys, or null. Only older messages count, so no two wait for each other. */
  async reasonToWait(spoolId: string, referenced: readonly string[]): Promise<ReplyWait | null> {
    const messageId = this.#originals.get(spoolId)?.messageId;
    // Some ticket systems make a message refer to itself.
    const keys = referenced.filter((key) => key !== messageId);
    if (keys.length === 0) return null;
    if (this.#nowMs() < this.#caughtUpAtMs) return CATCHING_UP;
    if (this.#unread.hasQueuedPredecessor(spoolId) || !(await this.#unread.awaitParsing(spoolId)))
      return UNREAD;
    return this.#recordAwaited(spoolId, this.#originals.findEarlier(spoolId, keys));
  }

  /**
   * Why one of these phrases may still be recorded as hidden, or null. Nearly every message has a subject, so only one with
   * a prefix is deferred for a message that cannot be read soon.
   */
  async reasonToWaitForSubject(spoolId: string, phrases: readonly string[]): Promise<ReplyWait | null> {
    const message = this.#originals.get(spoolId);
    if (message?.subject === undefined || phrases.length === 0) return null;
    const isUnread =
      !(await this.#unread.awaitParsing(spoolId)) || this.#unread.hasQueuedPredecessor(spoolId);
    if (isUnread && SUBJECT_PREFIX.test(message.subject.text)) return UNREAD;
    const original = this.#originals.findEarlier(spoolId, phrases, (other, phrase) =>
      mayRepeat(message, other, phrase),
    );
    return this.#recordAwaited(spoolId, original);
  }

  #recordAwaited(spoolId: string, original: Original | undefined): ReplyWait | null {
    if (original === undefined) return null;
    this.#awaited.set(spoolId, original.spoolId);
    return ORIGINAL_WAITING;
  }
}
