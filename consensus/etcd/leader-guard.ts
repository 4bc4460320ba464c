/**
 * Abandons a write as soon as the leader it was sent to is known to be gone. A failing leader drops proposals silently
 * and etcd reports this only after 7 s, so the caller would wait for its full timeout although a new leader has long
 * been elected. An abandoned write is `unclear`, as it would be after a timeout.
 */
import { QuorumError } from '../key-value-quorum.ts';
import { type MemberStatus, STATUS } from './cluster-messages.ts';
import type { Endpoint } from './endpoint.ts';

/** A commit normally completes by then, even between continents. */
const POLL_AFTER_MS = 300;
const POLL_INTERVAL_MS = 150;
/** Status is served from memory, so a member that misses this timeout is unresponsive. */
const STATUS_TIMEOUT_MS = 1_500;
/** A term observed longer ago than this may not be that of the leader receiving the write. */
const TERM_MAX_AGE_MS = 1_000;

export class LeaderGuard {
  #term = 0n;
  #observedMs = Number.NEGATIVE_INFINITY;

  /** Records the Raft term of a response. */
  recordTerm(term: bigint): void {
    this.#observedMs = performance.now();
    if (term > this.#term) this.#term = term;
  }

  /** Runs the call with a signal that aborts when the leader is gone or the caller's signal aborts. */
  async guard<R>(
    endpoint: Endpoint,
    signal: AbortSignal | undefined,
    call: (signal: AbortSignal) => Promise<R>,
  ): Promise<R> {
    const abandon = new AbortController();
    const knownTerm = performance.now() - this.#observedMs < TERM_MAX_AGE_MS ? this.#term : null;
    let done = false;
    let timer: NodeJS.Timeout;
    const poll = async (term: bigint | null): Promise<void> => {
      const status = await fetchStatus(endpoint);
      if (done) return;
      if (status === 'denied') return; // An external etcd may deny status requests. The timeout still applies.
      const isGone = !status || status.leader === 0n || (term !== null && status.raftTerm > term);
      if (isGone) abandon.abort();
      else timer = setTimeout(() => void poll(status.raftTerm), POLL_INTERVAL_MS);
    };
    timer = setTimeout(() => void poll(knownTerm), POLL_AFTER_MS);
    try {
      return await call(signal ? AbortSignal.any([signal, abandon.signal]) : abandon.signal);
    } catch (error) {
      if (!abandon.signal.aborted || !(error instanceof QuorumError)) throw error;
      throw new QuorumError(error.code, 'abandoned: the leader it was sent to is gone');
    } finally {
      done = true;
      clearTimeout(timer);
    }
  }
}

/** Null when the member does not answer. */
async function fetchStatus(endpoint: Endpoint): Promise<MemberStatus | 'denied' | null> {
  try {
    return await endpoint.unary(STATUS, null, { timeoutMs: STATUS_TIMEOUT_MS, leaderless: true });
  } catch (error) {
    return error instanceof QuorumError && error.code === 'denied' ? 'denied' : null;
  }
}
