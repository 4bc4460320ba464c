/**
 * Copies a message to the disk of another gateway, its holder. The epoch increases each time a spool is taken over or
 * handed back.
 *
 * The body is requested again for each attempt. The result is the node that has stored it durably, null if none did in
 * time, or `deposed` if our spool was taken over meanwhile, in which case the holder may adopt a copy made earlier. A
 * gateway that may have the copy without having confirmed it is asked to discard it.
 *
 * Each holder gets HOLDER_TIMEOUT_MS and all together COPY_TIMEOUT_MS, both extended for large messages (timing.ts). If
 * a copy is only preferred, a holder that has been unresponsive for COPY_TIMEOUT_MS is skipped until it responds again.
 * The call rejects only if `body` throws. `onDeposed` is called when a holder reports that the epoch is over.
 */
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerClient, PeerError } from '#node/cluster/peer/link/peer-client.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { rankHolders } from '../protocol/holder-choice.ts';
import { claimedResponseSchema, STATUS_IN_LOCAL_SPOOL } from '../protocol/shadow-protocol.ts';
import {
  BACKOFF_MS,
  COPY_BYTES_PER_MS,
  COPY_TIMEOUT_MS,
  HOLDER_TIMEOUT_MS,
  msToNs,
  nsToMs,
  REJECTED_RETRY_MS,
  SHORT_COPY_TIMEOUT_MS,
} from '../protocol/timing.ts';
import { type CopyRequest, CopySender } from './copy-requests.ts';

const PAUSE_MS = 100; // Pause between rounds through the holders.
const POSTPONED_MAX = 100_000;

export interface CopierPorts {
  readonly client: Pick<PeerClient, 'request'>;
  readonly view: () => ClusterView | null;
  /** Our epoch; null while it is unknown or being renewed. */
  readonly epoch: () => number | null;
  readonly nowNs: () => bigint;
  /** Whether it is currently safe to place a copy on this node. */
  readonly canHold: (node: string) => boolean;
  /** Discards an unwanted copy that the node may have. */
  readonly discard: (node: string, spoolId: string) => void;
  /** True while a discard of this copy is unacknowledged. */
  readonly isDiscarding: (node: string, spoolId: string) => boolean;
  /**
   * True while the node has unacknowledged discards. They are retried until it responds, so this also shows when a
   * silent holder is back.
   */
  readonly hasPendingDiscards: (node: string) => boolean;
  /**
   * The operator prefers a rare duplicate to a delay (`cluster.takeoverAfterMs`). A silent holder is then skipped after
   * SHORT_COPY_TIMEOUT_MS, and a copy that it has not confirmed counts as not made.
   */
  readonly prefersSpeed?: () => boolean;
  readonly onDeposed: (epoch: number, owner: string) => void;
}

/** `mayExist`: a gateway may have stored a copy without confirming it. */
export type CopyResult = { readonly holder: string | null; readonly mayExist?: true } | 'deposed';

/**
 * `require` and `prefer`: a sender is waiting, and holders are tried until the timeout (with `prefer`, only while one
 * may still accept the copy). `repair`: the message was accepted earlier, and each responsive holder is tried once.
 */
type CopyPurpose = 'require' | 'prefer' | 'repair';

/** The outcome of one attempt at one holder. */
type Outcome = 'copied' | 'rejected' | 'in-local-spool' | 'failed' | 'no-response' | 'unsent' | 'deposed';

export class Copier {
  readonly #ports: CopierPorts;
  readonly #sender: CopySender;
  readonly #backoffUntilNs = new Map<string, bigint>();
  readonly #rejectsUntilNs = new Map<string, bigint>();
  readonly #unresponsiveSinceNs = new Map<string, bigint>();
  /** By `<node> <spoolId>`: messages that the holder still had in its own spool. */
  readonly #postponed = new Map<string, { untilNs: bigint; waitMs: number }>();

  constructor(ports: CopierPorts) {
    this.#ports = ports;
    this.#sender = new CopySender(ports.client);
  }

  /** True if any holder is currently available. */
  canCopy(): boolean {
    return this.#listCandidates('repair').length > 0;
  }

  async copy(
    spoolId: string,
    sizeBytes: number,
    body: () => Uint8Array | Readable,
    purpose: CopyPurpose,
  ): Promise<CopyResult> {
    const transferMs = Math.ceil(sizeBytes / COPY_BYTES_PER_MS);
    const deadlineNs = this.#deadlineIn(COPY_TIMEOUT_MS + transferMs);
    const remainingMs = (): number => nsToMs(deadlineNs - this.#ports.nowNs());
    const tried = new Set<string>();
    let mayExist = false;
    while (remainingMs() > 0) {
      const holders = this.#listCandidates(purpose).filter(
        (candidate) => !this.#isPostponed(candidate, spoolId),
      );
      const node = holders.find(
        (candidate) => !tried.has(candidate) && !this.#ports.isDiscarding(candidate, spoolId),
      );
      if (node === undefined) {
        if (purpose === 'repair' || (purpose === 'prefer' && holders.length === 0)) break;
        tried.clear();
        await sleep(PAUSE_MS);
        continue;
      }
      tried.add(node);
      const startedNs = this.#ports.nowNs();
      const timeoutMs = Math.min(HOLDER_TIMEOUT_MS + transferMs, remainingMs());
      const isOwned = purpose === 'repair';
      const outcome = await this.#tryCopy({ node, spoolId, sizeBytes, timeoutMs, isOwned }, body);
      if (outcome === 'copied' && this.#ports.canHold(node)) {
        this.#forgetFailures(node, spoolId);
        return { holder: node };
      }
      if (outcome === 'deposed') return outcome;
      if (outcome === 'in-local-spool') {
        this.#postpone(node, spoolId);
        continue;
      }
      if (outcome !== 'rejected') this.#ports.discard(node, spoolId);
      mayExist ||= mayBeStored(outcome);
      this.#backOff(node, outcome, startedNs);
    }
    return { holder: null, ...(mayExist && !this.#prefersSpeed() && { mayExist }) };
  }

  #shouldTry(node: string, purpose: CopyPurpose): boolean {
    if (!this.#ports.hasPendingDiscards(node)) this.#unresponsiveSinceNs.delete(node);
    if (purpose === 'require') return true;
    if (this.#ports.nowNs() < (this.#rejectsUntilNs.get(node) ?? 0n)) return false;
    const sinceNs = this.#unresponsiveSinceNs.get(node);
    const waitMs = this.#prefersSpeed() ? SHORT_COPY_TIMEOUT_MS : COPY_TIMEOUT_MS;
    return sinceNs === undefined || (purpose === 'prefer' && this.#ports.nowNs() - sinceNs < msToNs(waitMs));
  }

  #listCandidates(purpose: CopyPurpose): string[] {
    const view = this.#ports.view();
    if (view === null) return [];
    return rankHolders(view, (node) => this.#isBackingOff(node)).filter(
      (node) => this.#ports.canHold(node) && this.#shouldTry(node, purpose),
    );
  }

  async #tryCopy(
    copy: Omit<CopyRequest, 'epoch' | 'body'>,
    body: () => Uint8Array | Readable,
  ): Promise<Outcome> {
    const epoch = this.#ports.epoch();
    if (epoch === null) return 'rejected';
    try {
      const response = await this.#sender.send({ ...copy, epoch, body: body() });
      if (response.status === 204) return this.#ports.epoch() === epoch ? 'copied' : 'deposed';
      if (response.status === STATUS_IN_LOCAL_SPOOL) return 'in-local-spool';
      if (response.status === 409) {
        const state = claimedResponseSchema.safeParse(JSON.parse(response.body.toString('utf8')));
        if (state.success) this.#ports.onDeposed(state.data.epoch, state.data.owner);
      }
      return response.status === 500 ? 'failed' : 'rejected'; // An internal error may occur after the copy was stored.
    } catch (error) {
      if (!isPeerError(error)) throw error;
      return error.isUnsent ? 'unsent' : 'no-response';
    }
  }

  #postpone(node: string, spoolId: string): void {
    const key = `${node} ${spoolId}`;
    if (this.#postponed.size >= POSTPONED_MAX) this.#postponed.clear();
    const previous = this.#postponed.get(key);
    const waitMs = previous ? Math.min(2 * previous.waitMs, BACKOFF_MS) : REJECTED_RETRY_MS;
    this.#postponed.set(key, { untilNs: this.#deadlineIn(waitMs), waitMs });
  }

  #forgetFailures(node: string, spoolId: string): void {
    for (const failures of [this.#backoffUntilNs, this.#rejectsUntilNs, this.#unresponsiveSinceNs])
      failures.delete(node);
    this.#postponed.delete(`${node} ${spoolId}`);
  }

  /** Ranks a holder last after a failed attempt, and records whether it responded. */
  #backOff(node: string, outcome: Outcome, startedNs: bigint): void {
    this.#backoffUntilNs.set(node, this.#deadlineIn(BACKOFF_MS));
    if (outcome !== 'no-response' && outcome !== 'unsent')
      this.#rejectsUntilNs.set(node, this.#deadlineIn(REJECTED_RETRY_MS));
    else if (!this.#unresponsiveSinceNs.has(node)) this.#unresponsiveSinceNs.set(node, startedNs);
  }

  #deadlineIn(ms: number): bigint {
    return this.#ports.nowNs() + msToNs(ms);
  }

  #isPostponed(node: string, spoolId: string): boolean {
    return this.#ports.nowNs() < (this.#postponed.get(`${node} ${spoolId}`)?.untilNs ?? 0n);
  }

  #isBackingOff(node: string): boolean {
    return this.#ports.nowNs() < (this.#backoffUntilNs.get(node) ?? 0n);
  }

  #prefersSpeed(): boolean {
    return this.#ports.prefersSpeed?.() ?? false;
  }
}

const mayBeStored = (outcome: Outcome): boolean => outcome !== 'rejected' && outcome !== 'unsent';

/** Matches by name, so that any transport's PeerError qualifies. */
function isPeerError(error: unknown): error is PeerError {
  return error instanceof Error && error.name === 'PeerError';
}
