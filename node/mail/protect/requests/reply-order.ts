/** Keeps a reply from being decided before the gateway can know whether its conversation is protected. */

import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type ClusterView, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';

/** Other gateways offer their marks every two seconds (node/cluster/peer/conversation-replication.ts). */
const CATCH_UP_MS = 5000;
/** Counts from when a message enters a worker. After that, replies are deferred instead of waiting in their workers. */
const PARSE_WAIT_MS = 5000;

interface Unparsed {
  readonly deadlineMs: number;
  readonly parsed: PromiseWithResolvers<void>;
}

interface Identity {
  readonly messageId: string | undefined;
  /** The thread keys under which it will be marked if it is protected. */
  readonly keys: readonly string[];
}

export class ReplyOrder {
  readonly #nowMs: () => number;
  #caughtUpAtMs = -Infinity;
  /** Whether each other gateway was present in the latest view. */
  #presence = new Map<string, boolean>();
  /** The messages that have not yet been in a worker, oldest first. */
  readonly #queued: string[] = [];
  /** By spool id. */
  readonly #unparsed = new Map<string, Unparsed>();
  readonly #identities = new Map<string, Identity>();
  /** By thread key. */
  readonly #spoolIds = new Map<string, Set<string>>();

  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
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
    const index = this.#queued.findLastIndex((otherId) => !isOlder(spoolId, otherId));
    this.#queued.splice(index + 1, 0, spoolId);
  }

  /** The message enters a worker. */
  enter(spoolId: string): void {
    if (this.#identities.has(spoolId)) return;
    this.#dequeue(spoolId);
    this.#unparsed.set(spoolId, {
      deadlineMs: this.#nowMs() + PARSE_WAIT_MS,
      parsed: Promise.withResolvers(),
    });
  }

  /** Without `identity`, no reply waits for the message. */
  identify(spoolId: string, identity?: Identity): void {
    this.#unparsed.get(spoolId)?.parsed.resolve();
    if (!this.#unparsed.delete(spoolId) || identity === undefined) return;
    this.#identities.set(spoolId, identity);
    for (const key of identity.keys)
      this.#spoolIds.set(key, (this.#spoolIds.get(key) ?? new Set<string>()).add(spoolId));
  }

  /** The message has left the spool. */
  remove(spoolId: string): void {
    const identity = this.#identities.get(spoolId);
    if (identity === undefined) this.#dequeue(spoolId);
    this.#identities.delete(spoolId);
    for (const key of identity?.keys ?? []) {
      const spoolIds = this.#spoolIds.get(key);
      spoolIds?.delete(spoolId);
      if (spoolIds?.size === 0) this.#spoolIds.delete(key);
    }
  }

  /** Why marks may still be added to these keys, or null. Only older messages count, so no two wait for each other. */
  async reasonToWait(spoolId: string, referenced: readonly string[]): Promise<string | null> {
    const messageId = this.#identities.get(spoolId)?.messageId;
    // Some ticket systems make a message refer to itself.
    const keys = referenced.filter((key) => key !== messageId);
    if (keys.length === 0) return null;
    if (this.#nowMs() < this.#caughtUpAtMs) return 'the gateway is catching up on protected conversations';
    if (await this.#hasUnparsedPredecessor(spoolId))
      return 'an earlier message, which may belong to the conversation, has not been read yet';
    // A mail server may submit one message in several parts.
    const isOriginal = (otherId: string): boolean =>
      isOlder(otherId, spoolId) &&
      (messageId === undefined || this.#identities.get(otherId)?.messageId !== messageId);
    const hasOriginal = keys.some((key) => [...(this.#spoolIds.get(key) ?? [])].some(isOriginal));
    return hasOriginal ? 'an earlier message of the conversation is still waiting' : null;
  }

  async #hasUnparsedPredecessor(spoolId: string): Promise<boolean> {
    const [oldest] = this.#queued;
    if (oldest !== undefined && isOlder(oldest, spoolId)) return true;
    for (const [otherId, { deadlineMs, parsed }] of [...this.#unparsed]) {
      if (!isOlder(otherId, spoolId)) continue;
      const waitMs = deadlineMs - this.#nowMs();
      if (waitMs > 0) await withTimeout(parsed.promise, waitMs);
      if (this.#unparsed.get(otherId)?.parsed === parsed) return true;
    }
    return false;
  }

  #dequeue(spoolId: string): void {
    const index = this.#queued.indexOf(spoolId);
    if (index >= 0) this.#queued.splice(index, 1);
  }
}

const isOlder = (spoolId: string, otherId: string): boolean =>
  (parseSpoolIdTime(spoolId) ?? 0) < (parseSpoolIdTime(otherId) ?? 0);
