/**
 * Starts the replicated spool in the `peer` process: copies of our accepted messages on other gateways, and of theirs
 * here.
 *
 * It publishes `spool/shadow.json` for `receive` and `protect`, `spool/fence.json` for `send`, and the counts. It
 * receives local notifications on two sockets (progress-server.ts) and requests from other gateways on its routes.
 */

import { mkdirSync } from 'node:fs';
import type { PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { type ClusterView, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { isSpoolId, isSystemMailId } from '#node/storage/spool/spool-id.ts';
import { DeliveryList } from './duplicates/delivery-list.ts';
import { DuplicateFinder } from './duplicates/duplicate-finder.ts';
import { createAdoptionCleanup } from './holder/adoption-cleanup.ts';
import { createHolderSide, type HolderSide } from './holder/holder-side.ts';
import { DrainTrigger } from './owner/drain-trigger.ts';
import { createLostHolderDetector, HolderReachability } from './owner/holder-availability.ts';
import { findOriginalFile } from './owner/local-messages.ts';
import { OwnerSide } from './owner/owner-side.ts';
import { type DeliveredNotification, serveProgress } from './owner/progress-server.ts';
import { type ShadowCounts, writeCounts } from './protocol/counts-file.ts';
import { drainRoute } from './protocol/drain-protocol.ts';
import { readBootId } from './protocol/fence-file.ts';
import { extractOutcomes } from './protocol/progress.ts';
import type { ShadowPorts, SidePorts } from './protocol/shadow-ports.ts';
import { uncopiedRoute } from './protocol/uncopied.ts';

const TICK_MS = 250;
const DUPLICATES_TICK_MS = 1000;
const SWEEP_INTERVAL_MS = 30_000;

export interface Shadow {
  readonly routes: readonly PeerRoute[];
  counts(): ShadowCounts;
  /** Whether a silent gateway may have messages that are neither decided nor taken over. */
  isTakeoverPending(): boolean;
  stop(): Promise<void>;
}

export async function startShadow(ports: ShadowPorts): Promise<Shadow> {
  const { layout, log, cluster } = ports;
  mkdirSync(layout.shadow, { recursive: true, mode: FOLDER_MODE });
  const spool = new ReplicatedSpool(ports);
  const { owner, holder, duplicates, deliveryList } = spool;
  const servers = await spool.serveLocalCalls();
  const subscription = cluster.follow((view) => spool.onView(view));
  const onError = (error: Error): void =>
    log.error({ error: error.message }, 'maintenance of message copies failed');
  const tickers = [
    poll(TICK_MS, () => spool.tick(), onError),
    poll(TICK_MS, () => spool.tickPair(), onError),
    poll(DUPLICATES_TICK_MS, () => duplicates.save(), onError),
    poll(DUPLICATES_TICK_MS, () => duplicates.compareWhenDue(), onError),
    poll(SWEEP_INTERVAL_MS, holder.sweepJournals, onError),
  ];

  return {
    routes: [
      ...holder.routes,
      deliveryList.route,
      drainRoute(owner.drain),
      uncopiedRoute({
        uncopied: () => spool.listUncopied(),
        lacksOriginal: (id) => owner.reconciler.lacksOriginal(id),
      }),
    ],
    counts: () => spool.counts(),
    isTakeoverPending: () => spool.isTakeoverPending(),
    async stop() {
      subscription.stop();
      owner.reconciler.stop();
      for (const stopTicker of tickers) await stopTicker();
      await owner.standbyCheck.close();
      owner.ownSpool.close();
      owner.notifier.stop();
      await servers.stop();
      owner.reconciler.saveProgress();
      await duplicates.save().catch(onError);
      await deliveryList.close();
      await owner.originals.stop();
      await holder.stop();
    },
  };
}

/** Connects the owner side and the holder side, and keeps the view of the cluster that they share. */
class ReplicatedSpool {
  readonly holder: HolderSide;
  readonly deliveryList: DeliveryList;
  readonly duplicates: DuplicateFinder;
  readonly owner: OwnerSide;
  readonly #ports: SidePorts;
  readonly #admit: ReturnType<typeof createAdoptionCleanup>;
  readonly #drainTrigger: DrainTrigger;
  readonly #reachability: HolderReachability;
  readonly #checkHolders: (view: ClusterView | null) => void;
  #view: ClusterView | null = null;
  #adoptedCount = 0;
  #lastCounts = '';

  constructor(ports: ShadowPorts) {
    this.#ports = {
      ...ports,
      view: () => this.#view,
      nowNs: () => process.hrtime.bigint(),
      bootId: readBootId(),
    };
    this.holder = this.#createHolderSide();
    this.deliveryList = new DeliveryList(ports.layout.shadowDeliveries);
    this.duplicates = this.#createDuplicateFinder();
    this.owner = this.#createOwnerSide();
    const { ownSpool, drain, reconciler } = this.owner;
    this.#admit = createAdoptionCleanup(ports.layout, ownSpool);
    this.#drainTrigger = new DrainTrigger(drain, () => performance.now());
    this.#reachability = new HolderReachability({
      ...this.#ports,
      isRequired: () => this.#isCopyRequired(),
    });
    this.#checkHolders = createLostHolderDetector(
      this.#ports.nowNs,
      (node) => reconciler.onHolderLost(node),
      () => reconciler.scheduleReconcile(),
    );
  }

  serveLocalCalls(): Promise<RunningProcess> {
    const { registry, copier, ownSpool, fence, reconciler, drain } = this.owner;
    const { layout, log } = this.#ports;
    return serveProgress({
      registry,
      copier,
      ownSpool,
      fence,
      reconciler,
      drain,
      layout,
      log,
      onDelivered: (notification) => this.#onDelivered(notification),
      isRequired: () => this.#isCopyRequired(),
      accepting: () => (this.#view === null ? null : this.owner.isAccepting()),
      lacksReplicaTarget: () => this.#view === null || this.#reachability.noneReachable,
      isSuperseded: () => this.#isSuperseded(),
    });
  }

  onView(view: ClusterView): void {
    this.#view = view;
    this.#drainTrigger.update(view);
    this.owner.ownSpool.onView(view);
    this.owner.publishPolicy();
    void this.holder.takeover.poll(view);
  }

  async tick(): Promise<void> {
    const { ownSpool, drain, restored, reconciler } = this.owner;
    await ownSpool.tick();
    if (this.#view !== null) this.#drainTrigger.update(this.#view);
    await drain.tick().catch((error: Error) => {
      this.#ports.log.error({ error: error.message }, 'messages were not handed over');
    });
    this.#checkHolders(this.#view);
    this.#reachability.poll();
    restored.poll();
    void this.holder.takeover.poll(null);
    if (this.#view !== null && !ownSpool.isReturning) void reconciler.compareWhenDue();
    void reconciler.repairCopies();
  }

  /** Separate from `tick`, which can wait for seconds for a gateway that is down. */
  async tickPair(): Promise<void> {
    this.owner.standbyCheck.tick();
    this.holder.standby.tick();
    this.owner.ownSpool.publish();
    this.#publishCounts();
  }

  listUncopied(): string[] {
    const ids = new Set(this.owner.reconciler.uncopied());
    for (const [id, message] of this.owner.registry.entries())
      if (message.holder !== null && this.#isLost(message.holder)) ids.add(id);
    return [...ids];
  }

  counts(): ShadowCounts {
    const { registry, ownSpool, drain } = this.owner;
    const { store, standby } = this.holder;
    return {
      ...registry.counts((node) => this.#isLost(node)),
      held: store.count,
      heldFor: store.countsByOwner(),
      ...standby.status(),
      adopted: this.#adoptedCount,
      ...this.duplicates.counts(),
      returning: ownSpool.isReturning || ownSpool.isHandingBack,
      leaving: drain.isDraining,
      refusing: this.#isSuperseded() || (this.#isCopyRequired() && this.#reachability.noneReachable),
    };
  }

  isTakeoverPending(): boolean {
    const others = this.#view ? listOtherGateways(this.#view) : [];
    // A third gateway may hold copies too. It takes them over when the owner's lease expires.
    const hasOtherHolders = others.length > 1 && this.#view?.quorum === true;
    return others.some(
      ({ node, alive }) =>
        this.#ports.isUnresponsive(node) && ((hasOtherHolders && alive) || this.#hasUndecidedCopy(node)),
    );
  }

  #createHolderSide(): HolderSide {
    return createHolderSide(this.#ports, {
      admit: (ids) => this.#admit(ids),
      onAdopting: (messages) => {
        this.#adoptedCount += messages.length;
        for (const progress of messages) {
          this.owner.registry.register(progress.spoolId, null);
          this.owner.registry.addProgress(progress);
        }
      },
      isInLocalSpool: (id) => {
        const { drain, ownSpool } = this.owner;
        return (
          drain.isHandingOver(id) ||
          ownSpool.mayBeDroppedAgain(id) ||
          (!ownSpool.isDropped(id) && this.#isInSpool(id))
        );
      },
      owns: (id) => !this.owner.ownSpool.isInDoubt(id) && this.#isInSpool(id),
      getMessageStates: (ids) => this.owner.getMessageStates(ids),
      settledEpoch: () => (this.owner.ownSpool.isReturning ? null : this.owner.ownSpool.epoch()),
      relinquish: (ids) => this.owner.ownSpool.relinquish(ids),
      onRestored: () => this.owner.reconciler.scheduleReconcile(),
    });
  }

  #createDuplicateFinder(): DuplicateFinder {
    return new DuplicateFinder({
      list: this.deliveryList,
      client: this.#ports.client,
      otherGateways: () => (this.#view ? listOtherGateways(this.#view).map(({ node }) => node) : []),
      isOutOfContact: (node) =>
        !this.#view?.quorum ||
        this.owner.ownSpool.isReturning ||
        this.#ports.isUnresponsive(node) ||
        !this.#view.members.some((member) => member.node === node && member.alive),
      nowMs: Date.now,
    });
  }

  #createOwnerSide(): OwnerSide {
    const { holder, duplicates } = this;
    return new OwnerSide(this.#ports, {
      takeOver: (node) => holder.takeover.takeOver(node),
      retainMessages: async (node, ids) => {
        const state = holder.takeover.getSpoolState(node);
        if (state !== null && state.owner === this.#view?.self)
          await holder.getOwnerJournal(node).recordAdopted(ids, state.epoch, state.owner, state.epoch - 1);
      },
      onPossibleDuplicates: (ids, formerMember) => duplicates.addSuspects(ids, formerMember),
      isAlone: () => holder.standby.isAlone,
      isUnclaimed: (id) => holder.standby.isUnclaimed(id),
    });
  }

  #onDelivered({ spoolId: id, queueId, to }: DeliveredNotification): void {
    this.owner.ownSpool.onDelivered(id);
    const message = this.owner.registry.get(id);
    if (message?.neverCopied || message?.reportQueueIds.has(queueId)) return;
    if (!isSpoolId(id) || this.owner.mode() === 'off' || this.#view?.members.length === 1) return;
    // The gateway that accepted an adopted message may have delivered it without being able to say so.
    const isAdopted = !id.startsWith(`${this.#view?.self}.`);
    this.duplicates.onDelivered({ id, to, holder: isAdopted ? null : (message?.holder ?? null) });
  }

  #publishCounts(): void {
    const text = JSON.stringify(this.counts());
    if (text === this.#lastCounts) return;
    writeCounts(this.#ports.layout.shadowCounts, this.counts());
    this.#lastCounts = text;
  }

  #isCopyRequired(): boolean {
    return this.owner.mode() === 'require';
  }

  #isSuperseded(): boolean {
    return this.#view?.superseded === true;
  }

  #isInSpool(id: string): boolean {
    return this.owner.registry.get(id) !== undefined || findOriginalFile(this.#ports.layout, id) !== null;
  }

  /** Without a quorum the leases are stale, so a holder that has failed stays registered. */
  #isLost(node: string): boolean {
    return this.#view?.quorum === false && this.#ports.isUnresponsive(node);
  }

  #hasUndecidedCopy(node: string): boolean {
    const isUndecided = (id: string): boolean =>
      extractOutcomes(this.holder.getOwnerJournal(node).getProgress(id)?.left ?? []).length === 0 &&
      !isSystemMailId(id);
    return this.holder.store.listEpochs(node).some(({ ids }) => [...ids].some(isUndecided));
  }
}
