/**
 * A seeded simulation of claims and fencing. Gateways use the real `OwnSpool`, `Takeover` and `MailRegistry`; etcd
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
const ANSWER_MS = 5000;
const TAKEOVER_MS = 25_000;
/** How long a gateway may take to notice that the other is back: a failed request, a pause, and the next request. */
const NOTICE_MS = 2 * ANSWER_MS + 3000;
const silent = pino({ level: 'silent' });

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

interface Mail {
  readonly id: string;
  rightful: string;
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

interface Notes {
  readonly adopted: Map<string, { epoch: number; to: string }>;
  readonly before: Map<number, string>;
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
  readonly mails = new Set<string>();
  readonly copies = new Map<string, Map<number, Set<string>>>();
  readonly notes = new Map<string, Notes>();
  readonly askedUnder = new Map<string, number>();
  /** Own messages that a claimant granted to another holder, which may not know yet. */
  readonly granted = new Map<string, Set<string>>();
  readonly promises = new Map<string, bigint>();
  fence: FenceState = { openUntilNs: 0n, askUnless: '', graceMs: 0 };
  view: ClusterView | null = null;
  /** Whether it knows what the others hold; reset by a restart. */
  complete = true;
  /** Lets events from an earlier process be recognised and ignored. */
  life = 0;

  constructor(node: string, world: FencingWorld) {
    this.node = node;
    this.world = world;
    [this.registry, this.ownSpool, this.takeover] = this.#begin();
  }

  restart(): void {
    this.life += 1;
    this.view = null;
    if (this.togetherMs > 0) this.togetherMs = Number.POSITIVE_INFINITY;
    [this.registry, this.ownSpool, this.takeover] = this.#begin();
    this.complete = false;
    for (const id of this.mails) this.registry.register(id, null);
  }

  /** Asks all the others what they hold, as reconciliation does at its start. */
  async compare(): Promise<void> {
    const { life, node, world, state } = this;
    if (state === null || this.ownSpool.isReturning) return;
    const answers = await Promise.all(
      world.nodes
        .filter((other) => other !== node)
        .map((other) =>
          world.call(node, other, (holder) => {
            if (holder.takeover.findNewerClaim(node, state.epoch)) return null;
            const hasCopy = (id: string): boolean =>
              [...(holder.copies.get(node)?.values() ?? [])].some((copyIds) => copyIds.has(id));
            holder.note(node, [...(this.granted.get(other) ?? [])].filter(hasCopy), state.epoch, other);
            for (const [epoch, copyIds] of holder.copies.get(node) ?? []) {
              if (epoch < state.epoch)
                for (const id of [...copyIds])
                  if (!holder.getOwnerJournal(node).adopted.has(id)) copyIds.delete(id);
            }
            return { other, ids: [...holder.idsHeld(node, state.epoch)] };
          }),
        ),
    );
    if (life !== this.life) return;
    for (const answer of answers) {
      for (const id of answer?.ids ?? [])
        if (this.registry.get(id)) this.registry.register(id, answer?.other ?? null);
    }
    this.complete ||= answers.every((answer) => answer !== null);
  }

  #begin(): [MessageRegistry, OwnSpool, Takeover] {
    const { world, node } = this;
    const { time } = world;
    const registry = new MessageRegistry(() => time.nowNs);
    const life = this.life;
    this.#beginPair();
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
        if (life === this.life) this.state = state;
      },
      publishFence: (fence) => {
        if (life === this.life) this.fence = fence;
      },
      requestPromise: (to, epoch, forMs) =>
        world.call(node, to, (holder) => {
          if (holder.takeover.findNewerClaim(node, epoch) || holder.takeover.isClaiming(node)) return false;
          holder.promises.set(node, time.nowNs + BigInt(forMs) * 1_000_000n);
          world.promised += 1;
          return true;
        }),
      queryAdopted: async (to, since, epoch, ids) => {
        const answer = await world.call(node, to, (holder) => {
          holder.askedUnder.set(node, epoch);
          const notes = holder.getOwnerJournal(node);
          const copyIds = [...(holder.copies.get(node) ?? [])].flatMap(([at, set]) =>
            at < epoch ? [...set] : [],
          );
          for (const id of ids) if (copyIds.includes(id)) holder.note(node, [id], epoch, to);
          const adopted = ids.filter((id) => (notes.adopted.get(id)?.epoch ?? 0) > since);
          return {
            ids: adopted,
            claimants: [...notes.before].flatMap(([at, before]) => (at > since + 1 ? [before] : [])),
            granted: Map.groupBy(adopted, (id) => notes.adopted.get(id)!.to),
          };
        });
        for (const [holder, its] of answer?.granted ?? []) {
          this.granted.set(holder, new Set([...(this.granted.get(holder) ?? []), ...its]));
        }
        return answer;
      },
      queryTakenOver: async () => null,
      listMessagesOnDisk: async () => [...this.mails],
      dropMessages: async (ids) => {
        for (const id of ids) this.mails.delete(id);
      },
      takeOver: (of) => this.takeover.takeOver(of),
      retainMessages: async (of, ids) => {
        const stand = this.takeover.getSpoolState(of);
        if (stand?.owner === node) this.note(of, ids, stand.epoch, node);
        for (const id of ids) world.keep(node, id);
      },
      onPossibleDuplicates: () => {},
      onReturned: () => {
        this.complete = false;
      },
      isCopyingDisabled: () => false,
      onEpochChanged: () => {},
      log: silent,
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
      adopt: async (owner, epoch, stand) => {
        const notes = this.getOwnerJournal(owner);
        const copyIds = this.idsHeld(owner, epoch);
        const own = [...copyIds].filter((id) => notes.adopted.get(id)?.to === node);
        const open = [...copyIds].filter((id) => !notes.adopted.has(id));
        if (stand.owner === node) own.push(...open);
        else if (stand.owner !== owner && open.length > 0) {
          const grant = await world.call(node, stand.owner, (claimant) =>
            claimant.grant(owner, stand.epoch, node, open),
          );
          if (life !== this.life) return;
          for (const id of grant?.taken ?? []) copyIds.delete(id);
          own.push(...(grant?.granted ?? []));
        }
        for (const id of own.filter((candidate) => copyIds.delete(candidate))) {
          this.note(owner, [id], stand.epoch, node);
          world.adopt(this, id);
        }
      },
      recordPreviousClaimant: async (owner, epoch, before) =>
        void this.getOwnerJournal(owner).before.set(epoch, before),
      log: silent,
    });
    return [registry, ownSpool, takeover];
  }

  /** Mirrors the wiring in holder-side.ts and owner-side.ts, and the notes in owner-journal.ts. */
  #beginPair(): void {
    const { world, node, life } = this;
    const { time } = world;
    const shared = {
      view: () => (life === this.life ? this.view : null),
      nowNs: () => time.nowNs,
      getMessageStates: async (ids: readonly string[]) =>
        ids.map((id) => (this.mails.has(id) ? ('unknown' as const) : ('finished' as const))),
      log: silent,
    };
    const removeCopy = (owner: string, id: string): boolean =>
      [...(this.copies.get(owner)?.values() ?? [])].filter((copyIds) => copyIds.delete(id)).length > 0;
    this.standby = new StandbyTakeover({
      ...shared,
      takeoverAfterMs: () => TAKEOVER_MS,
      nowMs: () => time.nowMs,
      getOwnerJournal: (owner) => this.#unclaimedNotesOf(owner),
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
      ...shared,
      waitMs: () => GRACE_MS,
      epoch: () => this.ownSpool.epochForNewIds(),
      request: async (to, request) => {
        const response = await world.call(node, to, (holder) => holder.standby.respond(node, request));
        return life === this.life ? response : null;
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

  #unclaimedNotesOf(owner: string): UnclaimedNotes {
    const notes = this.getOwnerJournal(owner);
    return {
      unclaimed: notes.unclaimed,
      ownerSupportsUnclaimed: notes.ownerSupportsUnclaimed,
      getProgress: () => null,
      forgetProgress: () => {},
      recordOwnerSupport: async () => {
        notes.ownerSupportsUnclaimed = true;
      },
      recordUnclaimed: async (ids, to) => {
        for (const id of ids.filter((candidate) => !notes.adopted.has(candidate))) {
          notes.adopted.set(id, { epoch: 0, to });
          notes.unclaimed.add(id);
          this.world.unclaimedCount += 1;
        }
      },
      recordKept: async (ids, epoch, to) => {
        for (const id of ids) notes.adopted.set(id, { epoch, to });
        for (const id of ids) notes.unclaimed.delete(id);
      },
      recordReturned: async (id) => {
        notes.adopted.delete(id);
        notes.unclaimed.delete(id);
      },
    };
  }

  getOwnerJournal(owner: string): Notes {
    const notes = this.notes.get(owner) ?? {
      adopted: new Map(),
      before: new Map(),
      unclaimed: new Set(),
      ownerSupportsUnclaimed: false,
    };
    this.notes.set(owner, notes);
    return notes;
  }

  note(owner: string, ids: readonly string[], epoch: number, to: string): void {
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
    const stand = this.takeover.getSpoolState(of);
    if (stand?.owner !== this.node || stand.epoch !== epoch || (this.askedUnder.get(of) ?? 0) > epoch)
      return null;
    const { adopted } = this.getOwnerJournal(of);
    const copyIds = new Set([...(this.copies.get(of)?.values() ?? [])].flatMap((set) => [...set]));
    const granted = ids.filter((id) => !copyIds.has(id) && (adopted.get(id)?.to ?? holder) === holder);
    this.note(of, granted, epoch, holder);
    return { granted, taken: ids.filter((id) => !granted.includes(id)) };
  }

  idsHeld(owner: string, epoch: number): Set<string> {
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
  readonly engine: FakeEtcd;
  readonly gateways = new Map<string, Gateway>();
  readonly mails = new Map<string, Mail>();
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
    this.engine = new FakeEtcd(this.time, this.nodes);
    for (const node of this.nodes) this.gateways.set(node, new Gateway(node, this));
    for (const gateway of this.gateways.values()) this.#live(gateway);
  }

  #live(gateway: Gateway): void {
    const { node } = gateway;
    const repeatEvery = (ms: number, run: () => void): void => {
      const runAndReschedule = (): void => {
        run();
        this.time.after(ms / 2 + this.random.next(ms), node, runAndReschedule);
      };
      this.time.after(this.random.next(ms), node, runAndReschedule);
    };
    this.time.after(0, node, () => this.#keepLease(gateway));
    repeatEvery(RENEW_MS * 0.9, () => void this.#keepLease(gateway));
    repeatEvery(300, () => this.#push(gateway));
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
    if (this.controls.pair && b === 'engine') return !this.time.isPaused('a') && this.linked(a, 'a');
    return !this.cut.has([a, b].sort().join(' '));
  }

  #delay(): number {
    return 1 + this.random.next(40);
  }

  /** Mirrors the ledger: a lease counts from before its request, and a new lease is reported with the spool's current owner. */
  async #keepLease(gateway: Gateway): Promise<void> {
    const { node } = gateway;
    if (!this.linked(node, 'engine')) return;
    const requestedNs = this.time.nowNs;
    await this.time.sleep(this.#delay(), null);
    if (!this.linked(node, 'engine')) return;
    this.engine.leaseEndMs.set(node, this.time.nowMs + TTL_MS);
    const view = this.#view(node, requestedNs + BigInt(TTL_MS) * 1_000_000n);
    await this.time.sleep(this.#delay(), node);
    this.#show(gateway, view);
  }

  #push(gateway: Gateway): void {
    if (!this.linked(gateway.node, 'engine')) {
      if (gateway.view?.quorum) this.#show(gateway, { ...gateway.view, quorum: false });
      return;
    }
    this.#show(gateway, this.#view(gateway.node, gateway.view?.leaseUntilNs ?? 0n));
  }

  #show(gateway: Gateway, view: ClusterView): void {
    const before = gateway.view?.leaseUntilNs ?? 0n;
    const leaseUntilNs = (view.leaseUntilNs ?? 0n) > before ? view.leaseUntilNs : before;
    gateway.view = { ...view, leaseUntilNs };
    gateway.ownSpool.onView(gateway.view);
  }

  #view(self: string, leaseUntilNs: bigint): ClusterView {
    const members = this.nodes.map((node): ClusterMember => {
      const spool = this.engine.spools.get(node)!;
      const hidden = this.controls.blindToClaims && node === self;
      return {
        node,
        name: node,
        role: this.controls.pair && node === 'b' ? 'standby' : 'voter',
        site: '',
        peerAddress: '',
        alive: this.engine.isAlive(node),
        spoolEpoch: hidden ? 1 : spool.epoch,
        spoolOwner: hidden ? self : spool.owner,
        ackedPosition: null,
        twinHosts: [],
        version: '',
        maxLogFormat: 1,
      };
    });
    const { epoch } = this.engine.spools.get(self)!;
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
    if (!this.linked(by, 'engine')) throw new Error('no-quorum');
    const spool = this.engine.spools.get(of)!;
    const claimed =
      (spool.epoch === epoch && !this.engine.isAlive(of)) || this.controls.claimsWithoutCompare === true;
    if (claimed) this.engine.spools.set(of, { epoch: spool.epoch + 1, owner: by });
    const stands = { claimed, ...this.engine.spools.get(of)! };
    await this.time.sleep(this.#delay(), by);
    return stands;
  }

  async renewSpool(node: string, epoch: number): Promise<{ renewed: boolean; epoch: number; owner: string }> {
    await this.time.sleep(this.#delay(), node);
    if (!this.linked(node, 'engine')) throw new Error('no-quorum');
    const renewed = this.engine.spools.get(node)!.epoch === epoch;
    if (renewed) this.engine.spools.set(node, { epoch: epoch + 1, owner: node });
    const stands = { renewed, ...this.engine.spools.get(node)! };
    await this.time.sleep(this.#delay(), node);
    return stands;
  }

  /** A call from one gateway to another; null if it times out. */
  call<T>(from: string, to: string, answer: (other: Gateway) => T): Promise<T | null> {
    return new Promise((resolve) => {
      this.time.after(ANSWER_MS, from, () => resolve(null));
      this.time.after(this.#delay(), to, () => {
        if (!this.linked(from, to)) return;
        const given = answer(this.gateways.get(to)!);
        this.time.after(this.#delay(), from, () => {
          if (this.linked(from, to)) resolve(given);
        });
      });
    });
  }

  async #accept(gateway: Gateway): Promise<void> {
    const { node, life } = gateway;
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
    const answer = await this.call(node, holder, (other) => {
      const refused = other.takeover.findNewerClaim(node, epoch);
      if (!refused) other.idsHeld(node, epoch).add(id);
      return { refused };
    });
    if (life !== gateway.life) return;
    if (answer?.refused) gateway.ownSpool.onDeposed(answer.refused.epoch, answer.refused.owner);
    const isOver = gateway.ownSpool.epoch() !== epoch;
    if (answer === null || answer.refused || isOver || !gateway.ownSpool.canHold(holder)) {
      // 451: the sender retries. A copy that was made anyway carries no guarantee.
      this.gateways.get(holder)!.copies.get(node)?.get(epoch)?.delete(id);
      return;
    }
    gateway.mails.add(id);
    gateway.registry.register(id, holder);
    // If it was taken over between the copy and our reply, it belongs to the adopter from the start.
    const rightful = this.mails.get(id)?.rightful ?? node;
    this.mails.set(id, { id, rightful, delivered: this.mails.get(id)?.delivered ?? 0, accepted: true });
  }

  adopt(gateway: Gateway, id: string): void {
    gateway.mails.add(id);
    gateway.registry.register(id, null);
    const mail = this.mails.get(id) ?? { id, rightful: gateway.node, delivered: 0, accepted: false };
    mail.rightful = gateway.node;
    this.mails.set(id, mail);
    this.adoptedCount += 1;
  }

  /** The gateway that took it over is gone, and a duplicate is better than a delay. */
  keep(node: string, id: string): void {
    const mail = this.mails.get(id);
    if (mail) mail.rightful = node;
  }

  /** Mirrors `send`: checks the fence file, or asks. */
  #deliver(gateway: Gateway): void {
    const ids = [...gateway.mails];
    const id = ids[this.random.next(Math.max(1, ids.length))];
    const isDeferred = this.controls.pair && this.isFaulty && id?.endsWith('0');
    if (id === undefined || isDeferred) return;
    const { fence } = gateway;
    const asks = fence.askUnless !== '' && !id.startsWith(fence.askUnless);
    const verdict = !asks && this.time.nowNs < fence.openUntilNs ? 'proceed' : gateway.ownSpool.verdict(id);
    if (verdict === 'drop') gateway.mails.delete(id);
    if (verdict !== 'proceed') return;
    const mail = this.mails.get(id);
    if (!mail) return;
    const isExcused = this.controls.pair && (this.#isApart(gateway) || gateway.togetherMs < NOTICE_MS);
    if (mail.rightful !== gateway.node && !isExcused) {
      this.violations.push(
        `${Math.round(this.time.nowMs)} ms: ${gateway.node} delivers ${id}, which ${mail.rightful} has adopted`,
      );
    }
    mail.delivered += 1;
    const holder = gateway.registry.get(id)?.holder;
    const epoch = gateway.ownSpool.epoch();
    gateway.mails.delete(id);
    gateway.registry.forget(id);
    if (!holder || epoch === null) return;
    void this.call(gateway.node, holder, (other) => {
      if (other.takeover.findNewerClaim(gateway.node, epoch)) return;
      if (other.getOwnerJournal(gateway.node).unclaimed.has(id)) return;
      for (const ids of other.copies.get(gateway.node)?.values() ?? []) ids.delete(id);
    });
  }

  /** Injects faults for a while, then runs without faults until everything is delivered. */
  async run(faultsMs: number, peaceMs: number): Promise<Outcome> {
    const { nodes } = this;
    const ends = this.controls.pair ? nodes : ['engine', ...nodes];
    while (this.time.nowMs < faultsMs) {
      await this.time.runUntil(this.time.nowMs + 500 + this.random.next(this.controls.pair ? 30_000 : 8000));
      const node = nodes[this.random.next(nodes.length)]!;
      const other = ends[this.random.next(ends.length)]!;
      const link = [node, other].sort().join(' ');
      const dice = this.random.next(10);
      if (dice < 4 && node !== other) this.cut.add(link);
      else if (dice < 6) this.cut.clear();
      else if (dice < 8) this.time.pause(node);
      else if (dice < 9) for (const gateway of nodes) this.time.resume(gateway);
      else this.gateways.get(node)!.restart();
    }
    this.isFaulty = false;
    this.cut.clear();
    for (const node of nodes) this.time.resume(node);
    await this.time.runUntil(faultsMs + peaceMs);
    const mails = [...this.mails.values()];
    return {
      violations: this.violations,
      lost: mails.filter(({ accepted, delivered }) => accepted && delivered === 0).map(({ id }) => id),
      accepted: mails.filter(({ accepted }) => accepted).length,
      adopted: this.adoptedCount,
      doubled: mails.filter(({ delivered }) => delivered > 1).length,
      promises: this.promised,
      unclaimed: this.unclaimedCount,
    };
  }
}
