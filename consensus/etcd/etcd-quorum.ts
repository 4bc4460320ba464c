/**
 * `KeyValueQuorum` implemented on etcd (API v3, 3.4 and later) over gRPC with mutual TLS.
 *
 * Every call has a timeout and ends with a result or a QuorumError. An invalid request (too many operations, too large)
 * raises an EtcdRefusal and indicates a bug.
 */
import type {
  CallOptions,
  KeyValueQuorum,
  Lease,
  RangeRequest,
  RangeResult,
  Txn,
  TxnResult,
  Watch,
} from '../key-value-quorum.ts';
import { QuorumError } from '../key-value-quorum.ts';
import type { ClientCredentials } from './endpoint.ts';
import { EndpointSet } from './endpoint-set.ts';
import { EtcdWatch } from './etcd-watch.ts';
import { KeySpace } from './key-space.ts';
import { COMPACT, RANGE, TXN } from './kv-messages.ts';
import { LeaderGuard } from './leader-guard.ts';
import { LEASE_GRANT, LEASE_KEEP_ALIVE, LEASE_REVOKE } from './lease-messages.ts';

/** Allows for fsync on a slow disk. A proposal lost with a failed leader is abandoned sooner (`leader-guard.ts`). */
const TXN_TIMEOUT_MS = 5_000;
/** Allows for an election and a retry on another member. */
const RANGE_TIMEOUT_MS = 5_000;
const LEASE_TIMEOUT_MS = 5_000;
/** Physical compaction deletes in small batches with pauses. */
const COMPACT_TIMEOUT_MS = 60_000;

export interface EtcdOptions {
  /** `host:port`, the nearest first. */
  readonly endpoints: readonly string[];
  readonly credentials: ClientCredentials;
  /** Prepended to every key, e.g. `/sealgate/<clusterId>/`. */
  readonly prefix: string;
}

export class EtcdQuorum implements KeyValueQuorum {
  readonly #endpoints: EndpointSet;
  readonly #keys: KeySpace;
  readonly #leaderGuard = new LeaderGuard();
  readonly #watches = new Set<Watch>();

  constructor(options: EtcdOptions) {
    this.#endpoints = new EndpointSet(options.endpoints, options.credentials);
    this.#keys = new KeySpace(options.prefix);
  }

  async txn(txn: Txn, options: CallOptions & { readonly signal?: AbortSignal } = {}): Promise<TxnResult> {
    const kind = isWrite(txn) ? 'write' : 'read';
    const request = this.#keys.txn(txn);
    const { header, succeeded, results } = await this.#endpoints.attempt(
      { timeoutMs: TXN_TIMEOUT_MS, ...options, kind },
      (endpoint, timeoutMs) =>
        this.#leaderGuard.guard(endpoint, options.signal, (signal) =>
          endpoint.unary(TXN, request, { timeoutMs, signal }),
        ),
    );
    this.#leaderGuard.recordTerm(header.raftTerm);
    const { revision } = header;
    return { succeeded, revision, results: results.map((result) => this.#keys.stripResultPrefix(result)) };
  }

  async range(request: RangeRequest, options: CallOptions = {}): Promise<RangeResult> {
    const callOptions = { timeoutMs: RANGE_TIMEOUT_MS, ...options, kind: 'read' } as const;
    const { header, values, more } = await this.#endpoints.call(
      RANGE,
      this.#keys.range(request),
      callOptions,
    );
    this.#leaderGuard.recordTerm(header.raftTerm);
    return { values: values.map((value) => this.#keys.stripPrefix(value)), more, revision: header.revision };
  }

  watch(...[request, listener]: Parameters<KeyValueQuorum['watch']>): Watch {
    const watch = new EtcdWatch(this.#endpoints, this.#keys, request, listener);
    this.#watches.add(watch);
    const forget = (): void => void this.#watches.delete(watch);
    watch.done.then(forget, forget);
    return watch;
  }

  async grant(ttlMs: number): Promise<Lease> {
    const ttlSeconds = Math.ceil(ttlMs / 1_000);
    // If the request is applied twice, the orphaned lease simply expires.
    const callOptions = { timeoutMs: LEASE_TIMEOUT_MS, kind: 'idempotent' } as const;
    const lease = await this.#endpoints.call(LEASE_GRANT, { ttlSeconds }, callOptions);
    return { id: lease.id, ttlMs: Number(lease.ttlSeconds) * 1_000 };
  }

  async keepAlive(id: bigint): Promise<number> {
    const { ttlSeconds } = await this.#endpoints.attempt(
      { timeoutMs: LEASE_TIMEOUT_MS, kind: 'idempotent' },
      (endpoint, timeoutMs) => endpoint.exchange(LEASE_KEEP_ALIVE, { id }, timeoutMs),
    );
    if (ttlSeconds <= 0n) throw new QuorumError('not-found', 'the lease has expired');
    return Number(ttlSeconds) * 1_000;
  }

  async revoke(id: bigint): Promise<void> {
    await this.#endpoints.call(LEASE_REVOKE, { id }, { timeoutMs: LEASE_TIMEOUT_MS, kind: 'idempotent' });
  }

  async compact(revision: bigint): Promise<void> {
    await this.#endpoints.call(COMPACT, { revision }, { timeoutMs: COMPACT_TIMEOUT_MS, kind: 'write' });
  }

  /** Uses these certificates for new calls. */
  updateCredentials(credentials: ClientCredentials): void {
    this.#endpoints.updateCredentials(credentials);
  }

  close(): void {
    for (const watch of this.#watches) watch.stop();
    this.#endpoints.close();
  }
}

const isWrite = (txn: Txn): boolean =>
  [...txn.success, ...(txn.failure ?? [])].some((operation) => operation.type !== 'range');
