/** Keeps a reply from being decided before the gateway can know whether its conversation is protected. */

import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type ClusterView, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';

/** Other gateways offer their marks every two seconds (node/cluster/peer/conversation-replication.ts). */
const CATCH_UP_MS = 5000;
/** Counts from when a message enters a worker, so that one slow message cannot stall reply after reply. */
const PARSE_WAIT_MS = 5000;

interface Unparsed {
  readonly deadlineMs: number;
  readonly parsed: PromiseWithResolvers<void>;
}

export class ReplyOrder {
  readonly #nowMs: () => number;
  #caughtUpAtMs = -Infinity;
  /** Whether each other gateway was present in the latest view. */
  #presence = new Map<string, boolean>();
  /** By spool id. */
  readonly #unparsed = new Map<string, Unparsed>();
  readonly #messageIds = new Map<string, string>();
  /** By Message-ID. A mail server may submit one message in several parts. */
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

  /** The message enters a worker. */
  enter(spoolId: string): void {
    if (this.#messageIds.has(spoolId)) return;
    this.#unparsed.set(spoolId, {
      deadlineMs: this.#nowMs() + PARSE_WAIT_MS,
      parsed: Promise.withResolvers(),
    });
  }

  /** Without `messageId`, no reply waits for the message. */
  identify(spoolId: string, messageId?: string): void {
    this.#unparsed.get(spoolId)?.parsed.resolve();
    if (!this.#unparsed.delete(spoolId) || messageId === undefined) return;
    this.#messageIds.set(spoolId, messageId);
    this.#spoolIds.set(messageId, (this.#spoolIds.get(messageId) ?? new Set<string>()).add(spoolId));
  }

  /** The message has left the spool. */
  remove(spoolId: string): void {
    const messageId = this.#messageIds.get(spoolId);
    if (messageId === undefined) return;
    this.#messageIds.delete(spoolId);
    const spoolIds = this.#spoolIds.get(messageId);
    spoolIds?.delete(spoolId);
    if (spoolIds?.size === 0) this.#spoolIds.delete(messageId);
  }

  /** Why marks may still be added to these keys, or null. Only older messages count, so no two wait for each other. */
  async reasonToWait(spoolId: string, referenced: readonly string[]): Promise<string | null> {
    // Some ticket systems make a message refer to itself.
    const keys = referenced.filter((key) => key !== this.#messageIds.get(spoolId));
    if (keys.length === 0) return null;
    if (this.#nowMs() < this.#caughtUpAtMs) return 'the gateway is catching up on protected conversations';
    const arrivedAtMs = parseSpoolIdTime(spoolId) ?? 0;
    const isOlder = (otherId: string): boolean => (parseSpoolIdTime(otherId) ?? 0) < arrivedAtMs;
    for (const [otherId, { deadlineMs, parsed }] of [...this.#unparsed]) {
      const waitMs = deadlineMs - this.#nowMs();
      if (waitMs > 0 && isOlder(otherId)) await withTimeout(parsed.promise, waitMs);
    }
    const hasOriginal = keys.some((key) => [...(this.#spoolIds.get(key) ?? [])].some(isOlder));
    return hasOriginal ? 'an earlier message of the conversation is still waiting' : null;
  }
}
