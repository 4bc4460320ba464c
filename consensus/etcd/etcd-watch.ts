/**
 * A watch on one member's stream. It runs until it is stopped, cancelled or lost; the caller decides whether to restart
 * it.
 *
 * A stream can die silently (a stopped member, a dropped connection), so the member is probed continuously over the
 * same connection. Watch progress requests are unsuitable: since 3.4.38, 3.5.22 and 3.6.2 they go unanswered while the
 * watch starts after the newest change, and in older versions the reported revision ran ahead of the delivered events.
 */
import type { ServiceError } from '@grpc/grpc-js';
import { type KeyRange, QuorumError, type Watch, type WatchChange } from '../key-value-quorum.ts';
import { errorFromStatus } from './call-failure.ts';
import { STATUS } from './cluster-messages.ts';
import type { Endpoint, Stream } from './endpoint.ts';
import type { EndpointSet } from './endpoint-set.ts';
import type { KeySpace } from './key-space.ts';
import { WATCH, type WatchMessage, type WatchResponse } from './watch-messages.ts';

const OPEN_TIMEOUT_MS = 5_000; // Total across all members.
const PROBE_INTERVAL_MS = 1_000;
const IDLE_TIMEOUT_MS = 5_000; // A loaded member responds late. This allows for three elections.

type OnChanges = (changes: readonly WatchChange[], revision: bigint) => void;

export class EtcdWatch implements Watch {
  readonly done: Promise<void>;
  readonly #keys: KeySpace;
  readonly #onChanges: OnChanges;
  #end: (failure?: Error) => void = () => {};
  #stream: Stream | null = null;
  #ended = false;

  constructor(
    endpoints: EndpointSet,
    keys: KeySpace,
    request: KeyRange & { readonly from?: bigint },
    onChanges: OnChanges,
  ) {
    this.#keys = keys;
    this.#onChanges = onChanges;
    this.done = new Promise((resolve, reject) => {
      this.#end = (failure) => {
        if (this.#ended) return;
        this.#ended = true;
        this.#stream?.cancel();
        if (failure) reject(failure);
        else resolve();
      };
    });
    this.done.catch(() => {}); // The caller may attach its handler later.
    const create: WatchMessage = { type: 'create', ...keys.range(request) };
    endpoints
      .attempt({ timeoutMs: OPEN_TIMEOUT_MS, kind: 'read' }, (endpoint, timeoutMs) =>
        this.#ended ? Promise.resolve() : this.#open(endpoint, create, timeoutMs),
      )
      .catch((error: Error) => this.#end(error));
  }

  stop(): void {
    this.#end();
  }

  /** Resolves when the watch is established. After that, any failure ends it. */
  async #open(endpoint: Endpoint, create: WatchMessage, timeoutMs: number): Promise<void> {
    const stream = await endpoint.stream(WATCH.path);
    if (this.#ended) {
      stream.cancel();
      return;
    }
    this.#stream = stream;
    // A failure rejects this attempt until the watch is established, and ends the watch after that.
    let fail: (error: Error) => void = () => {};
    const established = new Promise<void>((resolve, reject) => {
      fail = reject;
      const liveness = new LivenessMonitor(endpoint, timeoutMs, () => {
        stream.cancel();
        fail(new QuorumError('unavailable', 'the watch stream is silent'));
      });
      stream.on('data', (bytes: Uint8Array) => {
        liveness.markAlive();
        if (this.#ended || this.#stream !== stream) return;
        try {
          const response = WATCH.decode(bytes);
          this.#handleResponse(response);
          if (response.created) {
            liveness.markEstablished();
            fail = (error) => this.#end(error);
            resolve();
          }
        } catch (error) {
          fail(error as Error);
        }
      });
      const onStreamLost = (error: Error): void => {
        liveness.stop();
        fail(error);
      };
      stream.on('error', (error: ServiceError) => onStreamLost(streamError(error)));
      stream.on('end', () => onStreamLost(new QuorumError('unavailable', 'the watch stream ended')));
      stream.write(WATCH.encode(create));
    });
    try {
      await established;
    } catch (error) {
      stream.cancel();
      throw error;
    }
  }

  #handleResponse(response: WatchResponse): void {
    if (response.canceled) throw cancellationError(response);
    const changes = response.changes.map((change) => this.#keys.stripChangePrefix(change));
    const last = changes.at(-1);
    if (last) this.#onChanges(changes, last.value.modRevision);
  }
}

/** Calls `onSilent` once there is no sign of life: for `openMs` until the watch is established, then for IDLE_TIMEOUT_MS. */
class LivenessMonitor {
  readonly #endpoint: Endpoint;
  readonly #onSilent: () => void;
  readonly #timer: NodeJS.Timeout;
  #lastAliveMs = performance.now();
  #timeoutMs: number;
  #isEstablished = false;

  constructor(endpoint: Endpoint, openMs: number, onSilent: () => void) {
    this.#endpoint = endpoint;
    this.#onSilent = onSilent;
    this.#timeoutMs = openMs;
    this.#timer = setInterval(() => this.#check(), Math.min(PROBE_INTERVAL_MS, openMs));
    this.#timer.unref();
  }

  markAlive(): void {
    this.#lastAliveMs = performance.now();
  }

  markEstablished(): void {
    this.#timeoutMs = IDLE_TIMEOUT_MS;
    this.#isEstablished = true;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #check(): void {
    if (performance.now() - this.#lastAliveMs > this.#timeoutMs) {
      this.stop();
      this.#onSilent();
    } else if (this.#isEstablished) {
      void isResponsive(this.#endpoint).then((alive) => {
        if (alive) this.markAlive();
      });
    }
  }
}

async function isResponsive(endpoint: Endpoint): Promise<boolean> {
  try {
    await endpoint.unary(STATUS, null, { timeoutMs: IDLE_TIMEOUT_MS, leaderless: true });
    return true;
  } catch (error) {
    return !(error instanceof QuorumError) || error.code === 'denied'; // A rejection also proves that the member is alive.
  }
}

function cancellationError({ compactRevision, cancelReason }: WatchResponse): QuorumError {
  if (compactRevision !== 0n)
    return new QuorumError('compacted', `changes before revision ${compactRevision} have been compacted`);
  const denied = /permission denied|user name is empty/.test(cancelReason);
  return new QuorumError(denied ? 'denied' : 'unavailable', cancelReason || 'the watch was cancelled');
}

/** A watch changes nothing, so a lost one is never `unclear`. */
function streamError(error: ServiceError): Error {
  const failure = errorFromStatus(error.code, error.details);
  const unclear = failure instanceof QuorumError && failure.code === 'unclear';
  return unclear ? new QuorumError('unavailable', failure.message) : failure;
}
