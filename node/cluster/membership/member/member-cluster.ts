/**
 * ClusterPort of a cluster member. Membership comes from the log; liveness and spool ownership come from the quorum,
 * which is read every POLL_MS and whenever a watch fires.
 *
 * Without a quorum the last view is kept, with `quorum: false` and the reason.
 */

import type { LogStatus } from '#consensus/event-log.ts';
import {
  type KeyValue,
  type KeyValueQuorum,
  prefixEnd,
  QuorumError,
  type Watch,
} from '#consensus/key-value-quorum.ts';
import type { ClusterMemberState } from '#domain/cluster/cluster.ts';
import {
  ACK_PREFIX,
  ADMITTED_PREFIX,
  ALIVE_PREFIX,
  DUPLICATE_NODE_PREFIX,
  jsonBytes,
  NODE_PREFIX,
  parseAckedPosition,
  parseDuplicateHosts,
  parseNodeVersion,
  parseReadableFormat,
  parseSpoolClaim,
  SPOOL_PREFIX,
  type SpoolClaim,
} from '#node/cluster/membership/etcd/member-keys.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import type { ClusterMember, ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { GatewaysProjection } from '#projections/gateways.ts';
import { OwnLease } from './own-lease.ts';

const POLL_MS = 2000; // A change that the watch missed is seen within two seconds.
const START_WAIT_MS = 1000; // The other processes are waiting for this one.
const POLL_TIMEOUT_MS = 3000;
const RANGES = [
  ALIVE_PREFIX,
  NODE_PREFIX,
  SPOOL_PREFIX,
  ACK_PREFIX,
  DUPLICATE_NODE_PREFIX,
  ADMITTED_PREFIX,
] as const;
const CLAIM_ATTEMPTS_MAX = 5; // An attempt fails only if another gateway changes the same key concurrently.
const FIRST_EPOCH = 1;

/** The claim on a spool that has never been taken over. */
const initialClaim = (owner: string): SpoolClaim => ({ epoch: FIRST_EPOCH, owner });

export interface MemberClusterOptions {
  readonly quorum: KeyValueQuorum;
  readonly gateways: GatewaysProjection;
  readonly clusterId: string;
  readonly node: string;
  readonly leaseTtlMs: number;
  status(): LogStatus;
}

export class MemberCluster implements ClusterPort {
  readonly #options: MemberClusterOptions;
  readonly #lease: OwnLease;
  readonly #listeners = new Set<(view: ClusterView) => void>();
  readonly #watches = new Map<string, Watch>();
  #quorumValues = new Map<string, KeyValue>();
  #lastView = '';
  /** Our lease at the time the spool claims were last read. */
  #leaseAtLastPoll: bigint | null = null;
  #timer: NodeJS.Timeout | null = null;
  #polling: Promise<void> | null = null;
  #pollAgain = false;
  /** Until this is true, the stored version may predate an upgrade. */
  #isRegistered = false;
  #closed = false;

  private constructor(options: MemberClusterOptions) {
    this.#options = options;
    const { quorum, node, leaseTtlMs, gateways } = options;
    this.#lease = new OwnLease({
      quorum,
      node,
      ttlMs: leaseTtlMs,
      isMember: (holder) => gateways.findMember(holder) !== null,
      onChange: () => {
        this.notifyListeners();
        if (this.#lease.id !== this.#leaseAtLastPoll) void this.#poll();
      },
    });
  }

  /** Resolves after the first attempts, or after a short wait if there is no quorum. They are then retried. */
  static async start(options: MemberClusterOptions): Promise<MemberCluster> {
    const cluster = new MemberCluster(options);
    const startup = cluster.#lease
      .start()
      .then(() => cluster.#register())
      .then(() => cluster.#poll());
    await withTimeout(startup, START_WAIT_MS);
    cluster.#timer = setInterval(() => void cluster.#poll(), POLL_MS);
    return cluster;
  }

  async view(): Promise<ClusterView> {
    return this.#view();
  }

  follow(listener: (view: ClusterView) => void): ReturnType<ClusterPort['follow']> {
    this.#listeners.add(listener);
    listener(this.#view());
    return { done: new Promise(() => {}), stop: () => void this.#listeners.delete(listener) };
  }

  async claimSpool(gateway: string, epoch: number): ReturnType<ClusterPort['claimSpool']> {
    const { quorum, node } = this.#options;
    const key = SPOOL_PREFIX + gateway;
    for (let attempt = 0; attempt < CLAIM_ATTEMPTS_MAX; attempt++) {
      const [entry] = (await withQuorumErrors(quorum.range({ key }))).values;
      const current = parseSpoolClaim(entry) ?? initialClaim(gateway);
      if (current.epoch !== epoch) return { claimed: false, ...current };
      const claim: SpoolClaim = { epoch: epoch + 1, owner: node };
      const compare = [
        { key: ALIVE_PREFIX + gateway, createRevision: 0n },
        { key, modRevision: entry?.modRevision ?? 0n },
      ];
      const success = [{ type: 'put' as const, key, value: jsonBytes(claim) }];
      const failure = [{ type: 'range' as const, key: ALIVE_PREFIX + gateway }];
      const result = await withQuorumErrors(quorum.txn({ compare, success, failure }));
      if (result.succeeded) {
        void this.#poll();
        return { claimed: true, ...claim };
      }
      const [alive] = result.results[0]?.type === 'range' ? result.results[0].values : [];
      if (alive) return { claimed: false, ...current };
    }
    throw noQuorumError('the claim on that spool keeps changing');
  }

  async renewSpool(epoch: number): ReturnType<ClusterPort['renewSpool']> {
    const { quorum, node } = this.#options;
    const key = SPOOL_PREFIX + node;
    for (let attempt = 0; attempt < CLAIM_ATTEMPTS_MAX; attempt++) {
      const [entry] = (await withQuorumErrors(quorum.range({ key }))).values;
      const current = parseSpoolClaim(entry) ?? initialClaim(node);
      if (current.epoch !== epoch) {
        await this.#poll(); // Refresh the view, which the caller has not seen yet.
        return { renewed: false, ...current };
      }
      const claim: SpoolClaim = { epoch: epoch + 1, owner: node };
      const compare = [{ key, modRevision: entry?.modRevision ?? 0n }];
      const success = [{ type: 'put' as const, key, value: jsonBytes(claim) }];
      if ((await withQuorumErrors(quorum.txn({ compare, success }))).succeeded) {
        await this.#poll();
        return { renewed: true, ...claim };
      }
    }
    throw noQuorumError('the claim on the local spool keeps changing');
  }

  isLeader(job: string): Promise<boolean> {
    // In a network partition, each job would otherwise wait for a timeout, and delay the shutdown of its process.
    if (!this.#options.status().writable && this.#lease.untilNs < process.hrtime.bigint())
      return withQuorumErrors(
        Promise.reject(new QuorumError('unavailable', 'this gateway does not hold a lease')),
      );
    return withQuorumErrors(this.#lease.acquireJobLock(job));
  }

  /** Call when the membership or the log's status has changed. */
  notifyListeners(): void {
    const view = this.#view();
    for (const listener of this.#listeners) listener(view);
  }

  /** Revokes the lease of a removed gateway. */
  async revokeLease(gateway: string): Promise<void> {
    const { quorum } = this.#options;
    const [alive] = (await quorum.range({ key: ALIVE_PREFIX + gateway })).values;
    if (alive && alive.lease !== 0n) await quorum.revoke(alive.lease);
  }

  async close(): Promise<void> {
    this.#closed = true;
    if (this.#timer) clearInterval(this.#timer);
    for (const watch of this.#watches.values()) watch.stop();
    await Promise.all([this.#polling, this.#lease.close()]);
  }

  /** Publishes the initial claim on our spool and the running version. */
  async #register(): Promise<void> {
    const { quorum, node } = this.#options;
    const spool = SPOOL_PREFIX + node;
    try {
      await quorum.txn({
        compare: [{ key: spool, createRevision: 0n }],
        success: [{ type: 'put', key: spool, value: jsonBytes(initialClaim(node)) }],
      });
      const value = jsonBytes({ version: VERSION, reads: maxReadableFormat() });
      await quorum.txn({ compare: [], success: [{ type: 'put', key: NODE_PREFIX + node, value }] });
      this.#isRegistered = true;
    } catch (error) {
      if (!(error instanceof QuorumError)) throw error;
    }
  }

  #poll(): Promise<void> {
    this.#pollAgain = true;
    this.#polling ??= this.#pollUntilCurrent().finally(() => {
      this.#polling = null;
    });
    return this.#polling;
  }

  async #pollUntilCurrent(): Promise<void> {
    const { quorum, node } = this.#options;
    while (this.#pollAgain && !this.#closed) {
      this.#pollAgain = false;
      this.#ensureWatches();
      const lease = this.#lease.id;
      try {
        const success = RANGES.map((key) => ({ type: 'range' as const, key, end: prefixEnd(key) }));
        const { results } = await quorum.txn({ compare: [], success }, { timeoutMs: POLL_TIMEOUT_MS });
        const values = results.flatMap((result) => (result.type === 'range' ? result.values : []));
        this.#quorumValues = new Map(values.map((value) => [value.key, value]));
        const isNewLease = lease !== this.#leaseAtLastPoll;
        this.#leaseAtLastPoll = lease;
        if (isNewLease) this.notifyListeners();
        const isKnown =
          this.#quorumValues.has(NODE_PREFIX + node) && this.#quorumValues.has(SPOOL_PREFIX + node);
        if (!this.#isRegistered || !isKnown) await this.#register();
        await updateDuplicateMarker(quorum, this.#lease, node, this.#quorumValues);
      } catch (error) {
        if (!(error instanceof QuorumError)) throw error;
      }
      this.#notifyIfChanged();
    }
  }

  #ensureWatches(): void {
    for (const key of [ALIVE_PREFIX, SPOOL_PREFIX]) {
      if (this.#watches.has(key)) continue;
      const watch = this.#options.quorum.watch({ key, end: prefixEnd(key) }, () => void this.#poll());
      this.#watches.set(key, watch);
      const removeWatch = (): boolean => this.#watches.delete(key);
      watch.done.then(removeWatch, removeWatch);
    }
  }

  #notifyIfChanged(): void {
    const { leaseUntilNs: _, ...view } = this.#view();
    const text = JSON.stringify(view, (_key, value) => (typeof value === 'bigint' ? String(value) : value));
    if (text === this.#lastView) return;
    this.#lastView = text;
    this.notifyListeners();
  }

  #view(): ClusterView {
    const { gateways, clusterId, node } = this.#options;
    const status = this.#options.status();
    const removed = gateways.cluster.status === 'formed' ? gateways.cluster.removed : [];
    const formerMembers = removed.map((gateway) => {
      const { epoch, owner } = this.#getSpoolClaim(gateway);
      return { node: gateway, alive: this.#isAlive(gateway), spoolEpoch: epoch, spoolOwner: owner };
    });
    const members = gateways.members.map((member) => this.#describeMember(member));
    return {
      mode: status.mode,
      clusterId,
      generation: status.generation,
      self: node,
      quorum: status.writable,
      reason: status.reason,
      members,
      formerMembers,
      departure: gateways.departure,
      spoolEpoch: members.find((member) => member.node === node)?.spoolEpoch ?? FIRST_EPOCH,
      // Under a new lease, nothing is guaranteed until the spool's current owner has been read.
      leaseUntilNs:
        this.#lease.id !== null && this.#lease.id === this.#leaseAtLastPoll ? this.#lease.untilNs : 0n,
    };
  }

  #describeMember(member: ClusterMemberState): ClusterMember {
    const spool = this.#getSpoolClaim(member.node);
    const published =
      this.#quorumValues.get(NODE_PREFIX + member.node) ??
      this.#quorumValues.get(ADMITTED_PREFIX + member.node);
    return {
      node: member.node,
      name: member.name,
      role: member.role,
      site: member.site,
      peerAddress: member.peerAddress,
      alive: this.#isAlive(member.node),
      spoolEpoch: spool.epoch,
      spoolOwner: spool.owner,
      ackedPosition: parseAckedPosition(this.#quorumValues.get(ACK_PREFIX + member.node)),
      twinHosts: parseDuplicateHosts(this.#quorumValues.get(DUPLICATE_NODE_PREFIX + member.node)),
      version: parseNodeVersion(published),
      maxLogFormat: member.node === this.#options.node ? maxReadableFormat() : parseReadableFormat(published),
    };
  }

  #getSpoolClaim(gateway: string): SpoolClaim {
    return parseSpoolClaim(this.#quorumValues.get(SPOOL_PREFIX + gateway)) ?? initialClaim(gateway);
  }

  #isAlive(gateway: string): boolean {
    return this.#quorumValues.has(ALIVE_PREFIX + gateway);
  }
}

/**
 * Sets the duplicate marker when another process uses this node id, and clears it when that is gone. `entries` holds the
 * keys read under `alive/` and DUPLICATE_NODE_PREFIX.
 */
async function updateDuplicateMarker(
  quorum: KeyValueQuorum,
  ownLease: OwnLease,
  node: string,
  entries: ReadonlyMap<string, KeyValue>,
): Promise<void> {
  const duplicateHost = await ownLease.detectDuplicate(entries.get(ALIVE_PREFIX + node));
  const key = DUPLICATE_NODE_PREFIX + node;
  const marker = entries.get(key);
  const lease = ownLease.id;
  if (lease === null) return;
  if (duplicateHost !== null && !marker) {
    const value = jsonBytes({ hosts: [ownLease.host, duplicateHost] });
    await quorum.txn({ compare: [], success: [{ type: 'put', key, value, lease }] });
  } else if (duplicateHost === null && marker?.lease === lease) {
    await quorum.txn({ compare: [], success: [{ type: 'delete', key }] });
  }
}

/** Translates quorum failures into errors with the code `no-quorum`, which other processes expect. */
async function withQuorumErrors<T>(pending: Promise<T>): Promise<T> {
  try {
    return await pending;
  } catch (error) {
    if (error instanceof QuorumError) throw noQuorumError(error.message);
    throw error;
  }
}

function noQuorumError(message: string): Error & { code: string } {
  return Object.assign(new Error(message), { code: 'no-quorum' });
}
