/**
 * This gateway's lease in the quorum, `alive/<node>`, renewed every third of its TTL. A gateway whose lease expires may
 * be taken over. The lease also holds the locks for jobs that only one gateway runs.
 *
 * All times are monotonic. The guaranteed validity is counted from before the request was sent.
 */
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { type KeyValue, type KeyValueQuorum, QuorumError } from '#consensus/key-value-quorum.ts';
import {
  ALIVE_PREFIX,
  jsonBytes,
  LOCK_PREFIX,
  type ProcessIdentity,
  parseLockHolder,
  parseProcessIdentity,
} from '#node/cluster/membership/etcd/member-keys.ts';

const RENEWALS_PER_TTL = 3; // Two may be lost.

export interface LeaseOptions {
  readonly quorum: KeyValueQuorum;
  readonly node: string;
  readonly ttlMs: number;
  /** A non-member's lock is taken over, because a removed gateway may keep its lease alive. */
  isMember(node: string): boolean;
  onChange(): void;
}

export class OwnLease {
  readonly #options: LeaseOptions;
  readonly #identity: ProcessIdentity = { bootId: randomUUID(), host: hostname() };
  #lease: bigint | null = null;
  #untilNs = 0n;
  #timer: NodeJS.Timeout | null = null;
  #running: Promise<void> | null = null;
  #closed = false;

  constructor(options: LeaseOptions) {
    this.#options = options;
  }

  /** The process.hrtime until which the lease is guaranteed to be valid. */
  get untilNs(): bigint {
    return this.#untilNs;
  }

  /** Null without a lease. A new id means that the previous lease expired, and the spool may have been taken over meanwhile. */
  get id(): bigint | null {
    return this.#lease;
  }

  /** Renews until `close`. Resolves after the first attempt, whatever its outcome. */
  async start(): Promise<void> {
    await this.renew();
  }

  renew(): Promise<void> {
    this.#running ??= this.#renewOnce().finally(() => {
      this.#running = null;
      if (!this.#closed)
        this.#timer = setTimeout(() => void this.renew(), this.#options.ttlMs / RENEWALS_PER_TTL);
    });
    if (this.#timer) clearTimeout(this.#timer);
    return this.#running;
  }

  /**
   * Takes the value of `alive/<own node>`. Returns the host of another process that claims to be this gateway, as
   * happens with a copied data directory, or null. If the key is gone while our lease is valid, it expired with the
   * duplicate's lease and is restored, or this gateway would be considered dead.
   */
  async detectDuplicate(entry: KeyValue | undefined): Promise<string | null> {
    const { quorum, node } = this.#options;
    const lease = this.#lease;
    if (lease === null) return null;
    if (!entry) {
      const key = ALIVE_PREFIX + node;
      const compare = [{ key, createRevision: 0n }];
      const value = jsonBytes(this.#identity);
      await quorum.txn({ compare, success: [{ type: 'put', key, value, lease }] });
      return null;
    }
    const identity = parseProcessIdentity(entry);
    return identity === null || identity.bootId === this.#identity.bootId
      ? null
      : identity.host || 'another machine';
  }

  /** This machine's host name, for display. */
  get host(): string {
    return this.#identity.host;
  }

  /** Acquires or keeps a job's lock. Returns false if another gateway holds it. Rejects with QuorumError. */
  async acquireJobLock(job: string): Promise<boolean> {
    const { quorum, node, isMember } = this.#options;
    if (this.#lease === null) await this.renew();
    const lease = this.#lease;
    if (lease === null) throw new QuorumError('unavailable', 'this gateway does not hold a lease');
    const key = LOCK_PREFIX + job;
    const read = [{ type: 'range' as const, key }];
    const firstEntry = ({ results }: Awaited<ReturnType<KeyValueQuorum['txn']>>) =>
      results[0]?.type === 'range' ? results[0].values[0] : undefined;
    // Read first, because a transaction that could write is synced to every member's disk even if it writes nothing.
    const entry = firstEntry(await quorum.txn({ compare: [], success: read }));
    const holder = entry ? parseLockHolder(entry) : null;
    if (holder === node && entry?.lease === lease) return true;
    if (holder !== null && holder !== node && isMember(holder)) return false;
    // The lock is free, or held by a removed gateway, or by this one from before a restart.
    const acquired = await quorum.txn({
      compare: [{ key, modRevision: entry?.modRevision ?? 0n }],
      success: [{ type: 'put', key, value: jsonBytes({ node }), lease }],
      failure: read,
    });
    return acquired.succeeded || firstEntry(acquired)?.lease === lease; // A concurrent call on this gateway may have taken it first.
  }

  /** Leaves the lease to expire. The gateway restarts before then, and a restart must not look like a failure. */
  async close(): Promise<void> {
    this.#closed = true;
    if (this.#timer) clearTimeout(this.#timer);
    await this.#running;
    if (this.#timer) clearTimeout(this.#timer);
  }

  async #renewOnce(): Promise<void> {
    const { quorum, node, ttlMs, onChange } = this.#options;
    const sentNs = process.hrtime.bigint();
    try {
      if (this.#lease !== null) await quorum.keepAlive(this.#lease);
      else {
        const { id } = await quorum.grant(ttlMs);
        const key = ALIVE_PREFIX + node;
        const value = jsonBytes(this.#identity);
        await quorum.txn({ compare: [], success: [{ type: 'put', key, value, lease: id }] });
        this.#lease = id;
      }
      this.#untilNs = sentNs + BigInt(ttlMs) * 1_000_000n;
      onChange();
    } catch (error) {
      if (!(error instanceof QuorumError)) throw error;
      if (error.code === 'not-found' && this.#lease !== null && !this.#closed) {
        this.#lease = null;
        await this.#renewOnce();
      }
      // Otherwise wait for the next attempt, since the lease may still be valid.
    }
  }
}
