/**
 * The gate in `send` that decides whether a delivery may start now.
 *
 * It is open until the time that `peer` last published (fence-file.ts). After that, and for messages from before a
 * takeover, `peer` is consulted for each message. Once the fence has been closed for the grace period, counted only
 * while this process is running, messages are sent anyway, because a delay is worse than a duplicate.
 * Messages from before a takeover get no grace period. A standalone gateway has no fence file, and its gate is always
 * open.
 */
import type { Log } from '#node/platform/runtime/log.ts';
import { type FenceExtension, readBootId, readFence, type WrittenFence } from '../protocol/fence-file.ts';
import type { Verdict } from '../protocol/local-protocol.ts';
import { STEP_MS_MAX } from '../protocol/timing.ts';
import type { ProgressClient } from './progress-client.ts';

const POLL_MS = 500; // Poll interval for an open fence. It states its own expiry, which nothing can bring forward.
const CLOSED_POLL_MS = 100;
const REQUERY_INTERVAL_MS = 1000;
/** A `proceed` verdict expires because the message may since have been taken over. Less than the lease margin. */
const PROCEED_VERDICT_TTL_MS = 2000;
const QUERY_IDS_MAX = 5000;

export interface DeliveryFencePorts {
  readonly path: string;
  readonly progress: Pick<ProgressClient, 'getVerdicts' | 'getExtension'>;
  readonly nowNs: () => bigint;
  readonly log: Log;
}

export class DeliveryFence {
  readonly #ports: DeliveryFencePorts;
  #bootId: string | null = null;
  #fence: WrittenFence | null = null;
  #extension: FenceExtension | null = null;
  #isExtending = false;
  #lastCheckMs = Number.NEGATIVE_INFINITY;
  #isUnreadable = false;
  readonly #cachedVerdicts = new Map<string, { verdict: Verdict; atMs: number }>();
  readonly #idsToQuery = new Set<string>();
  #isQuerying = false;
  #closedForMs = 0;
  #lastTickMs = performance.now();

  constructor(ports: DeliveryFencePorts) {
    this.#ports = ports;
    this.#refreshFence(); // Fetch the first extension before the first message.
  }

  /** `wait`: not yet; the verdict is refreshed in the background. `drop`: another gateway has the message. Cheap. */
  verdict(spoolId: string): Verdict {
    this.#refreshFence();
    if (this.#isUnreadable) return 'wait';
    if (this.#fence === null) return 'proceed';
    if (this.#fence.askUnless !== '' && !spoolId.startsWith(this.#fence.askUnless))
      return this.#verdictFromPeer(spoolId);
    if (this.#isWithinDeadline()) return 'proceed';
    const verdict = this.#verdictFromPeer(spoolId);
    return verdict === 'wait' && this.#closedForMs >= this.#fence.graceMs ? 'proceed' : verdict;
  }

  /** Clears an earlier `drop` for a message that returns to this gateway. */
  forget(spoolId: string): void {
    this.#cachedVerdicts.delete(spoolId);
  }

  /** Call periodically. Returns true if waiting messages may now be deliverable. */
  tick(): boolean {
    this.#refreshFence();
    const nowMs = performance.now();
    const stepMs = Math.min(nowMs - this.#lastTickMs, STEP_MS_MAX);
    this.#lastTickMs = nowMs;
    const isOpen = !this.#isUnreadable && this.#isWithinDeadline();
    this.#closedForMs = isOpen ? 0 : this.#closedForMs + stepMs;
    if (isOpen && (this.#fence === null || this.#fence.askUnless === '')) this.#cachedVerdicts.clear();
    if (this.#idsToQuery.size > 0 && !this.#isQuerying) void this.#fetchVerdicts();
    return isOpen || this.#cachedVerdicts.size > 0;
  }

  #getBootId(): string {
    this.#bootId ??= readBootId();
    return this.#bootId;
  }

  #isWithinDeadline(): boolean {
    if (this.#fence === null || this.#ports.nowNs() < this.#fence.openUntilNs) return true;
    return (
      this.#extension?.edition === this.#fence.edition && this.#ports.nowNs() < this.#extension.openUntilNs
    );
  }

  async #fetchExtension(): Promise<void> {
    this.#isExtending = true;
    this.#extension = (await this.#ports.progress.getExtension()) ?? this.#extension;
    this.#isExtending = false;
  }

  #refreshFence(): void {
    const nowMs = performance.now();
    if (nowMs - this.#lastCheckMs < (this.#isWithinDeadline() ? POLL_MS : CLOSED_POLL_MS)) return;
    this.#lastCheckMs = nowMs;
    try {
      this.#fence = readFence(this.#ports.path, () => this.#getBootId());
      this.#isUnreadable = false;
      if (this.#fence !== null && !this.#isExtending) void this.#fetchExtension();
    } catch (error) {
      if (!this.#isUnreadable)
        this.#ports.log.error(
          { error: (error as Error).message },
          'the fence cannot be read; deliveries are paused',
        );
      this.#isUnreadable = true;
    }
  }

  #verdictFromPeer(spoolId: string): Verdict {
    const cached = this.#cachedVerdicts.get(spoolId);
    if (cached?.verdict === 'drop') return 'drop';
    const ageMs = performance.now() - (cached?.atMs ?? Number.NEGATIVE_INFINITY);
    if (cached?.verdict === 'proceed' && ageMs < PROCEED_VERDICT_TTL_MS) return 'proceed';
    if (ageMs >= REQUERY_INTERVAL_MS) this.#idsToQuery.add(spoolId);
    return 'wait';
  }

  async #fetchVerdicts(): Promise<void> {
    this.#isQuerying = true;
    const ids = [...this.#idsToQuery].slice(0, QUERY_IDS_MAX);
    for (const id of ids) this.#idsToQuery.delete(id);
    const verdicts = await this.#ports.progress.getVerdicts(ids);
    const atMs = performance.now();
    for (const [i, id] of ids.entries())
      this.#cachedVerdicts.set(id, { verdict: verdicts?.[i] ?? 'wait', atMs });
    this.#isQuerying = false;
  }
}
