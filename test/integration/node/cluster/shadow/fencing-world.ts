/**
 * A seeded simulation of claims and fencing. Gateways use the real `OwnSpool`, `Takeover` and `MessageRegistry`; etcd
 * (leases and spool owners), the network and the clock are simulated, with partitions, pauses and restarts chosen by
 * the seed.
 *
 * Invariant: a gateway that starts a delivery owns the message at that moment, having accepted it or adopted it last.
 * Duplicates are possible only between a delivery and its discard.
 *
 * With `pair`, there are two gateways and etcd runs on the first, so the real `StandbyTakeover` and `StandbyCheck` take
 * part. A gateway may then also deliver a message that it does not own, but only while the other is unreachable.
 */
import pino from 'pino';
import { StandbyTakeover, type UnclaimedNotes } from '#node/cluster/shadow/holder/standby-takeover.ts';
import { Takeover } from '#node/cluster/shadow/holder/takeover.ts';
import { MessageRegistry } from '#node/cluster/shadow/owner/message-registry.ts';
import { OwnSpool } from '#node/cluster/shadow/owner/own-spool.ts';
import type { OwnState } from '#node/cluster/shadow/owner/own-state.ts';
import { StandbyCheck } from '#node/cluster/shadow/owner/standby-check.ts';
import type { FenceState } from '#node/cluster/shadow/protocol/fence-file.ts';
import { FOREVER_NS } from '#node/cluster/shadow/protocol/timing.ts';
import type { ClusterMember, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { type Random, seededRandom, VirtualTime } from './virtual-time.ts';

const TTL_MS = 15_000;
const RENEW_MS = 5000;
const DELIVER_MS = 900;
const ACCEPT_MS = 1500;
const GRACE_MS = 20_000;
const RESPONSE_TIMEOUT_MS = 5000;
const TAKEOVER_MS = 25_000;
/** How long a gateway may take to notice that the other is back: a failed request, a pause, and the next request. */
const NOTICE_MS = 2 * RESPONSE_TIMEOUT_MS + 3000;
const silentLog = pino({ level: 'silent' });

/** The kind of cluster, and safeguards to disable to prove that the check notices. */
export interface Controls {
  readonly pair?: boolean;
  /** The voter of a pair relies on its lease alone. */
  readonly blindToStandby?: boolean;
  /** The voter of a pair forgets that it has given up a message, and takes it for finished. */
  readonly forgetsDropped?: boolean;
  /** etcd grants a spool to any gateway that claims it. */
  readonly claimsWithoutCompare?: boolean;
  /** A gateway never learns that its spool was taken over. */
  readonly blindToClaims?: boolean;
}

interface SimulatedMessage {
  readonly id: string;
  rightfulOwner: string;
  delivered: number;
  /** The sender received a 250 reply. */
  accepted: boolean;
}

export interface Outcome {
  readonly violations: string[];
  readonly lost: string[];
  readonly accepted: number;
  readonly adopted: number;
  readonly doubled: number;
  readonly promises: number;
  /** Adoptions without a claim. */
  readonly unclaimed: number;
}

interface FakeOwnerJournal {
  readonly adopted: Map<string, { epoch: number; to: string }>;
  readonly previousClaimants: Map<number, string>;
  readonly unclaimed: Set<string>;
  ownerSupportsUnclaimed: boolean;
}

class FakeEtcd {
  readonly leaseEndMs = new Map<string, number>();
  readonly spools: Map<string, { epoch: number; owner: string }>;
  readonly #time: VirtualTime;
  constructor(time: VirtualTime, nodes: readonly string[]) {
    this.spools = new Map(nodes.map((node) => [node, { epoch: 1, owner: node }]));
    this.#time = time;
  }
  isAlive(node: string): boolean {
    return (this.leaseEndMs.get(node) ?? 0) > this.#time.nowMs;
  }
}

class Gateway {
  readonly node: string;
  readonly world: FencingWorld;
  registry: MessageRegistry;
  ownSpool: OwnSpool;
  takeover: Takeover;
  standby!: StandbyTakeover;
  check!: StandbyCheck;
  /** Running time since the other gateway of a pair was last unreachable. */
  togetherMs = Number.POSITIVE_INFINITY;
  /** Persistent state. */
  state: OwnState | null = null;
  readonly messages = new Set<string>();
  readonly copies = new Map<string, Map<number, Set<string>>>();
  readonly journals = new Map<string, FakeOwnerJournal>();
  readonly queriedEpochs = new Map<string, number>();
  /** Own messages that a claimant granted to another holder, which may not know yet. */
  readonly granted = new Map<string, Set<string>>();
  readonly promises = new Map<string, bigint>();
  fence: FenceState = { openUntilNs: 0n, askUnless: '', graceMs: 0 };
  view: ClusterView | null = null;
  /** Whether it knows what the others hold; reset by a restart. */
  complete = true;
  /** Lets events from an earlier process be recognised and ignored. */
  incarnation = 0;

  constructor(node: string, world: FencingWorld) {
    this.node = node;
    this.world = world;
    [this.registry, this.ownSpool, this.takeover] = this.#start();
  }

  restart(): void {
    this.incarnation += 1;
    this.view = null;
    if (this.togetherMs > 0) this.togetherMs = Number.POSITIVE_INFINITY;
    [this.registry, this.ownSpool, this.takeover] = this.#start();
    this.complete = false;
    for (const id of this.messages) this.registry.register(id, null);
  }

  /** Asks all the others what they hold, as reconciliation does at its start. */
  async compare(): Promise<void> {
    const { incarnation, node, world, state } = this;
    if (state === null || this.ownSpool.isReturning) return;
    const responses = await Promise.all(
      world.nodes
        .filter((other) => other !== node)
        .map((other) =>
          world.call(node, other, (holder) => {
            if (holder.takeover.findNewerClaim(node, state.epoch)) return null;
            const hasCopy = (id: string): boolean =>
              [...(holder.copies.get(node)?.values() ?? [])].some((copyIds) => copyIds.has(id));
            holder.recordAdopted(
              node,
              [...(this.granted.get(other) ?? [])].filter(hasCopy),
              state.epoch,
              other,
            );
            for (const [epoch, copyIds] of holder.copies.get(node) ?? []) {
              if (epoch < state.epoch)
                for (const id of [...copyIds])
                  if (!holder.getOwnerJournal(node).adopted.has(id)) copyIds.delete(id);
            }
            return { other, ids: [...holder.getCopyIds(node, state.epoch)] };
          }),
        ),
    );
    if (incarnation !== this.incarnation) return;
    for (const response of responses) {
      for (const id of response?.ids ?? [])
        if (this.registry.get(id)) this.registry.register(id, response?.other ?? null);
    }
    this.complete ||= responses.every((response) => response !== null);
  }

  #start(): [MessageRegistry, OwnSpool, Takeover] {
    const { world, node } = this;
    const { time } = world;
    const registry = new MessageRegistry(() => time.nowNs);
    const incarnation = this.incarnation;
    this.#startPair();
    const ownSpool = new OwnSpool({
      standbyCheck: world.controls.blindToStandby
        ? { openUntilNs: FOREVER_NS, blocks: () => false, isSettled: true }
        : this.check,
      isAlone: () => this.standby.isAlone,
      isUnclaimed: (id) => this.standby.isUnclaimed(id),
      cluster: { renewSpool: (epoch) => world.renewSpool(node, epoch) },
      registry,
      pendingHolders: () => [],
      mayHaveUnknownCopy: () => false,
      isRegistryComplete: () => this.complete,
      nowNs: () => time.nowNs,
      nowMs: () => time.nowMs,
      leaseTtlMs: TTL_MS,
      marginMs: 3000,
      graceMs: GRACE_MS,
      load: () => this.state,
      save: (state) => {
        if (incarnation === this.incarnation) this.state = state;
      },
      publishFence: (fence) => {
        if (incarnation === this.incarnation) this.fence = fence;
      },
      requestPromise: (to, epoch, forMs) =>
        world.call(node, to, (holder) => {
          if (holder.takeover.findNewerClaim(node, epoch) || holder.takeover.isClaiming(node)) return false;
          holder.promises.set(node, time.nowNs + BigInt(forMs) * 1_000_000n);
          world.promised += 1;
          return true;
        }),
      queryAdopted: async (to, since, epoch, ids) => {
        const response = await world.call(node, to, (holder) => {
          holder.queriedEpochs.set(node, epoch);
          const journal = holder.getOwnerJournal(node);
          const copyIds = [...(holder.copies.get(node) ?? [])].flatMap(([at, set]) =>
            at < epoch ? [...set] : [],
          );
          for (const id of ids) if (copyIds.includes(id)) holder.recordAdopted(node, [id], epoch, to);
          const adopted = ids.filter((id) => (journal.adopted.get(id)?.epoch ?? 0) > since);
          return {
            ids: adopted,
            claimants: [...journal.previousClaimants].flatMap(([at, claimant]) =>
              at > since + 1 ? [claimant] : [],
            ),
            granted: Map.groupBy(adopted, (id) => journal.adopted.get(id)!.to),
          };
        });
        for (const [holder, grantedIds] of response?.granted ?? []) {
          this.granted.set(holder, new Set([...(this.granted.get(holder) ?? []), ...grantedIds]));
        }
        return response;
      },
      queryTakenOver: async () => null,
      listMessagesOnDisk: async () => [...this.messages],
      dropMessages: async (ids) => {
        for (const id of ids) this.messages.delete(id);
      },
      takeOver: (of) => this.takeover.takeOver(of),
      retainMessages: async (of, ids) => {
        const spoolState = this.takeover.getSpoolState(of);
        if (spoolState?.owner === node) this.recordAdopted(of, ids, spoolState.epoch, node);
        for (const id of ids) world.keep(node, id);
      },
      onPossibleDuplicates: () => {},
      onReturned: () => {
        this.complete = false;
      },
      isCopyingDisabled: () => false,
      onEpochChanged: () => {},
      log: silentLog,
    });
    const takeover = new Takeover({
      cluster: { claimSpool: (of, epoch) => world.claimSpool(node, of, epoch) },
      store: {
        owners: () => [...this.copies.keys()],
        listEpochs: (owner) => [...(this.copies.get(owner) ?? [])].map(([epoch, ids]) => ({ epoch, ids })),
      },
      promises: {
        grant: () => {},
        canClaim: (owner) => time.nowNs >= (this.promises.get(owner) ?? 0n),
      },
      adopt: async (owner, epoch, spoolState) => {
        const journal = this.getOwnerJournal(owner);
        const copyIds = this.getCopyIds(owner, epoch);
        const own = [...copyIds].filter((id) => journal.adopted.get(id)?.to === node);
        const unassigned = [...copyIds].filter((id) => !journal.adopted.has(id));
        if (spoolState.owner === node) own.push(...unassigned);
        else if (spoolState.owner !== owner && unassigned.length > 0) {
          const grant = await world.call(node, spoolState.owner, (claimant) =>
            claimant.grant(owner, spoolState.epoch, node, unassigned),
          );
          if (incarnation !== this.incarnation) return;
          for (const id of grant?.taken ?? []) copyIds.delete(id);
          own.push(...(grant?.granted ?? []));
        }
        for (const id of own.filter((candidate) => copyIds.delete(candidate))) {
          this.recordAdopted(owner, [id], spoolState.epoch, node);
          world.adopt(this, id);
        }
      },
      recordPreviousClaimant: async (owner, epoch, claimant) =>
        void this.getOwnerJournal(owner).previousClaimants.set(epoch, claimant),
      log: silentLog,
    });
    return [registry, ownSpool, takeover];
  }

  /** Mirrors the wiring in holder-side.ts and owner-side.ts, and the records in owner-journal.ts. */
  #startPair(): void {
    const { world, node, incarnation } = this;
    const { time } = world;
    const commonPorts = {
      view: () => (incarnation === this.incarnation ? this.view : null),
      nowNs: () => time.nowNs,
      getMessageStates: async (ids: readonly string[]) =>
        ids.map((id) => (this.messages.has(id) ? ('unknown' as const) : ('finished' as const))),
      log: silentLog,
    };
    const removeCopy = (owner: string, id: string): boolean =>
      [...(this.copies.get(owner)?.values() ?? [])].filter((copyIds) => copyIds.delete(id)).length > 0;
    this.standby = new StandbyTakeover({
      ...commonPorts,
      takeoverAfterMs: () => TAKEOVER_MS,
      nowMs: () => time.nowMs,
      getOwnerJournal: (owner) => this.#getUnclaimedNotes(owner),
      listCopyIds: (owner) =>
        [...(this.copies.get(owner)?.values() ?? [])].flatMap((copyIds) => [...copyIds]),
      canClaim: (owner) => time.nowNs >= (this.promises.get(owner) ?? 0n),
      adopt: async (owner, ids) => {
        for (const id of ids.filter((candidate) => removeCopy(owner, candidate))) world.adopt(this, id);
      },
      returnToOwner: async (owner, ids) => {
        for (const id of ids) removeCopy(owner, id);
        for (const id of ids) world.keep(owner, id);
        await this.ownSpool.relinquish(ids);
      },
      settledEpoch: () => (this.ownSpool.isReturning ? null : this.ownSpool.epoch()),
      isOutdated: (owner, epoch) => this.takeover.findNewerClaim(owner, epoch) !== null,
      newRoundId: () => String(world.random.next(2 ** 30)),
    });
    this.check = new StandbyCheck({
      ...commonPorts,
      waitMs: () => GRACE_MS,
      epoch: () => this.ownSpool.epochForNewIds(),
      request: async (to, request) => {
        const response = await world.call(node, to, (holder) => holder.standby.respond(node, request));
        return incarnation === this.incarnation ? response : null;
      },
      canDecide: () =>
        !world.controls.blindToStandby && this.ownSpool.epoch() !== null && !this.ownSpool.isReturning,
      mayBeMissing: (_, id) => !world.controls.forgetsDropped && this.ownSpool.isDropped(id),
      partsOnHold: () => new Map(),
      hasOperatorActions: async () => world.random.chance(0.3),
      relinquish: async (ids) => {
        await this.ownSpool.relinquish(ids);
        if (world.isFaulty && world.random.chance(0.3)) this.restart(); // Before the standby is informed.
      },
      onPossibleDuplicates: () => {},
      onSettled: () => {},
    });
  }

  #getUnclaimedNotes(owner: string): UnclaimedNotes {
    const journal = this.getOwnerJournal(owner);
    return {
      unclaimed: journal.unclaimed,
      ownerSupportsUnclaimed: journal.ownerSupportsUnclaimed,
      getProgress: () => null,
      forgetProgress: () => {},
      recordOwnerSupport: async () => {
        journal.ownerSupportsUnclaimed = true;
      },
      recordUnclaimed: async (ids, to) => {
        for (const id of ids.filter((candidate) => !journal.adopted.has(candidate))) {
          journal.adopted.set(id, { epoch: 0, to });
          journal.unclaimed.add(id);
          this.world.unclaimedCount += 1;
        }
      },
      recordKept: async (ids, epoch, to) => {
        for (const id of ids) journal.adopted.set(id, { epoch, to });
        for (const id of ids) journal.unclaimed.delete(id);
      },
      recordReturned: async (id) => {
        journal.adopted.delete(id);
        journal.unclaimed.delete(id);
      },
    };
  }

  getOwnerJournal(owner: string): FakeOwnerJournal {
    const journal = this.journals.get(owner) ?? {
      adopted: new Map(),
      previousClaimants: new Map(),
      unclaimed: new Set(),
      ownerSupportsUnclaimed: false,
    };
    this.journals.set(owner, journal);
    return journal;
  }

  recordAdopted(owner: string, ids: readonly string[], epoch: number, to: string): void {
    const { adopted } = this.getOwnerJournal(owner);
    for (const id of ids) if (!adopted.has(id)) adopted.set(id, { epoch, to });
  }

  /** Mirrors copy-routes.ts. */
  grant(
    of: string,
    epoch: number,
    holder: string,
    ids: readonly string[],
  ): { granted: string[]; taken: string[] } | null {
    const spoolState = this.takeover.getSpoolState(of);
    if (
      spoolState?.owner !== this.node ||
      spoolState.epoch !== epoch ||
      (this.queriedEpochs.get(of) ?? 0) > epoch
    )
      return null;
    const { adopted } = this.getOwnerJournal(of);
    const copyIds = new Set([...(this.copies.get(of)?.values() ?? [])].flatMap((set) => [...set]));
    const granted = ids.filter((id) => !copyIds.has(id) && (adopted.get(id)?.to ?? holder) === holder);
    this.recordAdopted(of, granted, epoch, holder);
    return { granted, taken: ids.filter((id) => !granted.includes(id)) };
  }

  getCopyIds(owner: string, epoch: number): Set<string> {
    const epochs = this.copies.get(owner) ?? new Map<number, Set<string>>();
    this.copies.set(owner, epochs);
    const ids = epochs.get(epoch) ?? new Set<string>();
    epochs.set(epoch, ids);
    return ids;
  }
}

export class FencingWorld {
  readonly time = new VirtualTime();
  readonly random: Random;
  readonly nodes: readonly string[];
  readonly etcd: FakeEtcd;
  readonly gateways = new Map<string, Gateway>();
  readonly messages = new Map<string, SimulatedMessage>();
  readonly violations: string[] = [];
  readonly cut = new Set<string>();
  promised = 0;
  adoptedCount = 0;
  unclaimedCount = 0;
  isFaulty = true;
  readonly controls: Controls;
  #serial = 0;

  constructor(seed: number, controls: Controls = {}) {
    this.random = seededRandom(seed);
    this.controls = controls;
    this.nodes = controls.pair ? ['a', 'b'] : ['a', 'b', 'c'];
    this.etcd = new FakeEtcd(this.time, this.nodes);
    for (const node of this.nodes) this.gateways.set(node, new Gateway(node, this));
    for (const gateway of this.gateways.values()) this.#scheduleActivity(gateway);
  }

  #scheduleActivity(gateway: Gateway): void {
    const { node } = gateway;
    const repeatEvery = (ms: number, run: () => void): void => {
      const runAndReschedule = (): void => {
        run();
        this.time.after(ms / 2 + this.random.next(ms), node, runAndReschedule);
      };
      this.time.after(this.random.next(ms), node, runAndReschedule);
    };
    this.time.after(0, node, () => this.#renewLease(gateway));
    repeatEvery(RENEW_MS * 0.9, () => void this.#renewLease(gateway));
    repeatEvery(300, () => this.#pushView(gateway));
    repeatEvery(250, () => {
      if (this.controls.pair) this.#tickPair(gateway);
      void gateway.ownSpool.tick();
      void gateway.takeover.poll(gateway.view);
    });
    repeatEvery(10_000, () => void gateway.compare());
    repeatEvery(ACCEPT_MS, () => void this.#accept(gateway));
    repeatEvery(DELIVER_MS, () => this.#deliver(gateway));
  }

  #tickPair(gateway: Gateway): void {
    gateway.togetherMs = this.#isApart(gateway) ? 0 : gateway.togetherMs + 250;
    gateway.check.tick();
    gateway.standby.tick();
    gateway.ownSpool.publish();
  }

  #isApart({ node }: Gateway): boolean {
    return !this.linked('a', 'b') || this.time.isPaused(node === 'a' ? 'b' : 'a');
  }

  linked(a: string, b: string): boolean {
    if (this.controls.pair && b === 'fake-etcd') return !this.time.isPaused('a') && this.linked(a, 'a');
    return !this.cut.has([a, b].sort().join(' '));
  }

  #delay(): number {
    return 1 + this.random.next(40);
  }

  /** Mirrors the ledger: a lease counts from before its request, and a new lease is reported with the spool's current owner. */
  async #renewLease(gateway: Gateway): Promise<void> {
    const { node } = gateway;
    if (!this.linked(node, 'fake-etcd')) return;
    const requestedNs = this.time.nowNs;
    await this.time.sleep(this.#delay(), null);
    if (!this.linked(node, 'fake-etcd')) return;
    this.etcd.leaseEndMs.set(node, this.time.nowMs + TTL_MS);
    const view = this.#view(node, requestedNs + BigInt(TTL_MS) * 1_000_000n);
    await this.time.sleep(this.#delay(), node);
    this.#applyView(gateway, view);
  }

  #pushView(gateway: Gateway): void {
    if (!this.linked(gateway.node, 'fake-etcd')) {
      if (gateway.view?.quorum) this.#applyView(gateway, { ...gateway.view, quorum: false });
      return;
    }
    this.#applyView(gateway, this.#view(gateway.node, gateway.view?.leaseUntilNs ?? 0n));
  }

  #applyView(gateway: Gateway, view: ClusterView): void {
    const before = gateway.view?.leaseUntilNs ?? 0n;
    const leaseUntilNs = (view.leaseUntilNs ?? 0n) > before ? view.leaseUntilNs : before;
    gateway.view = { ...view, leaseUntilNs };
    gateway.ownSpool.onView(gateway.view);
  }

  #view(self: string, leaseUntilNs: bigint): ClusterView {
    const members = this.nodes.map((node): ClusterMember => {
      const spool = this.etcd.spools.get(node)!;
      const hidden = this.controls.blindToClaims && node === self;
      return {
        node,
        name: node,
        role: this.controls.pair && node === 'b' ? 'standby' : 'voter',
        site: '',
        peerAddress: '',
        alive: this.etcd.isAlive(node),
        spoolEpoch: hidden ? 1 : spool.epoch,
        spoolOwner: hidden ? self : spool.owner,
        ackedPosition: null,
        twinHosts: [],
        version: '',
        maxLogFormat: 1,
      };
    });
    const { epoch } = this.etcd.spools.get(self)!;
    const quorum = true;
    return {
      mode: 'voter',
      clusterId: '',
      generation: 1,
      self,
      quorum,
      reason: '',
      members,
      formerMembers: [],
      departure: null,
      spoolEpoch: epoch,
      leaseUntilNs,
    };
  }

  async claimSpool(
    by: string,
    of: string,
    epoch: number,
  ): Promise<{ claimed: boolean; epoch: number; owner: string }> {
    await this.time.sleep(this.#delay(), by);
    if (!this.linked(by, 'fake-etcd')) throw new Error('no-quorum');
    const spool = this.etcd.spools.get(of)!;
    const claimed =
      (spool.epoch === epoch && !this.etcd.isAlive(of)) || this.controls.claimsWithoutCompare === true;
    if (claimed) this.etcd.spools.set(of, { epoch: spool.epoch + 1, owner: by });
    const result = { claimed, ...this.etcd.spools.get(of)! };
    await this.time.sleep(this.#delay(), by);
    return result;
  }

  async renewSpool(node: string, epoch: number): Promise<{ renewed: boolean; epoch: number; owner: string }> {
    await this.time.sleep(this.#delay(), node);
    if (!this.linked(node, 'fake-etcd')) throw new Error('no-quorum');
    const renewed = this.etcd.spools.get(node)!.epoch === epoch;
    if (renewed) this.etcd.spools.set(node, { epoch: epoch + 1, owner: node });
    const result = { renewed, ...this.etcd.spools.get(node)! };
    await this.time.sleep(this.#delay(), node);
    return result;
  }

  /** A call from one gateway to another; null if it times out. */
  call<T>(from: string, to: string, handle: (other: Gateway) => T): Promise<T | null> {
    return new Promise((resolve) => {
      this.time.after(RESPONSE_TIMEOUT_MS, from, () => resolve(null));
      this.time.after(this.#delay(), to, () => {
        if (!this.linked(from, to)) return;
        const response = handle(this.gateways.get(to)!);
        this.time.after(this.#delay(), from, () => {
          if (this.linked(from, to)) resolve(response);
        });
      });
    });
  }

  async #accept(gateway: Gateway): Promise<void> {
    const { node, incarnation } = gateway;
    const epoch = gateway.ownSpool.epoch();
    const holders = this.nodes.filter(
      (other) =>
        other !== node &&
        gateway.ownSpool.canHold(other) &&
        gateway.view?.members.some((m) => m.node === other && m.alive),
    );
    const holder = holders[this.random.next(Math.max(1, holders.length))];
    if (!this.isFaulty || epoch === null || holder === undefined) return;
    const id = `${node}.${gateway.ownSpool.epochForNewIds()}.${String(this.#serial++).padStart(6, '0')}`;
    const response = await this.call(node, holder, (other) => {
      const refused = other.takeover.findNewerClaim(node, epoch);
      if (!refused) other.getCopyIds(node, epoch).add(id);
      return { refused };
    });
    if (incarnation !== gateway.incarnation) return;
    if (response?.refused) gateway.ownSpool.onDeposed(response.refused.epoch, response.refused.owner);
    const hasEpochChanged = gateway.ownSpool.epoch() !== epoch;
    if (response === null || response.refused || hasEpochChanged || !gateway.ownSpool.canHold(holder)) {
      // 451: the sender retries. A copy that was made anyway carries no guarantee.
      this.gateways.get(holder)!.copies.get(node)?.get(epoch)?.delete(id);
      return;
    }
    gateway.messages.add(id);
    gateway.registry.register(id, holder);
    // If it was taken over between the copy and our reply, it belongs to the adopter from the start.
    const rightfulOwner = this.messages.get(id)?.rightfulOwner ?? node;
    this.messages.set(id, {
      id,
      rightfulOwner,
      delivered: this.messages.get(id)?.delivered ?? 0,
      accepted: true,
    });
  }

  adopt(gateway: Gateway, id: string): void {
    gateway.messages.add(id);
    gateway.registry.register(id, null);
    const message = this.messages.get(id) ?? {
      id,
      rightfulOwner: gateway.node,
      delivered: 0,
      accepted: false,
    };
    message.rightfulOwner = gateway.node;
    this.messages.set(id, message);
    this.adoptedCount += 1;
  }

  /** The gateway that took it over is gone, and a duplicate is better than a delay. */
  keep(node: string, id: string): void {
    const message = this.messages.get(id);
    if (message) message.rightfulOwner = node;
  }

  /** Mirrors `send`: checks the fence file, or requests a verdict. */
  #deliver(gateway: Gateway): void {
    const ids = [...gateway.messages];
    const id = ids[this.random.next(Math.max(1, ids.length))];
    const isDeferred = this.controls.pair && this.isFaulty && id?.endsWith('0');
    if (id === undefined || isDeferred) return;
    const { fence } = gateway;
    const needsVerdict = fence.askUnless !== '' && !id.startsWith(fence.askUnless);
    const verdict =
      !needsVerdict && this.time.nowNs < fence.openUntilNs ? 'proceed' : gateway.ownSpool.verdict(id);
    if (verdict === 'drop') gateway.messages.delete(id);
    if (verdict !== 'proceed') return;
    const message = this.messages.get(id);
    if (!message) return;
    const isExcused = this.controls.pair && (this.#isApart(gateway) || gateway.togetherMs < NOTICE_MS);
    if (message.rightfulOwner !== gateway.node && !isExcused) {
      this.violations.push(
        `${Math.round(this.time.nowMs)} ms: ${gateway.node} delivers ${id}, which ${message.rightfulOwner} has adopted`,
      );
    }
    message.delivered += 1;
    const holder = gateway.registry.get(id)?.holder;
    const epoch = gateway.ownSpool.epoch();
    gateway.messages.delete(id);
    gateway.registry.forget(id);
    if (!holder || epoch === null) return;
    void this.call(gateway.node, holder, (other) => {
      if (other.takeover.findNewerClaim(gateway.node, epoch)) return;
      if (other.getOwnerJournal(gateway.node).unclaimed.has(id)) return;
      for (const ids of other.copies.get(gateway.node)?.values() ?? []) ids.delete(id);
    });
  }

  /** Injects faults for a while, then runs without faults until everything is delivered. */
  async run(faultsMs: number, recoveryMs: number): Promise<Outcome> {
    const { nodes } = this;
    const ends = this.controls.pair ? nodes : ['fake-etcd', ...nodes];
    while (this.time.nowMs < faultsMs) {
      await this.time.runUntil(this.time.nowMs + 500 + this.random.next(this.controls.pair ? 30_000 : 8000));
      const node = nodes[this.random.next(nodes.length)]!;
      const other = ends[this.random.next(ends.length)]!;
      const link = [node, other].sort().join(' ');
      const roll = this.random.next(10);
      if (roll < 4 && node !== other) this.cut.add(link);
      else if (roll < 6) this.cut.clear();
      else if (roll < 8) this.time.pause(node);
      else if (roll < 9) for (const gateway of nodes) this.time.resume(gateway);
      else this.gateways.get(node)!.restart();
    }
    this.isFaulty = false;
    this.cut.clear();
    for (const node of nodes) this.time.resume(node);
    await this.time.runUntil(faultsMs + recoveryMs);
    const messages = [...this.messages.values()];
    return {
      violations: this.violations,
      lost: messages.filter(({ accepted, delivered }) => accepted && delivered === 0).map(({ id }) => id),
      accepted: messages.filter(({ accepted }) => accepted).length,
      adopted: this.adoptedCount,
      doubled: messages.filter(({ delivered }) => delivered > 1).length,
      promises: this.promised,
      unclaimed: this.unclaimedCount,
    };
  }
}
