/**
 * Compares this gateway's disk with the copies that the others hold, and repairs any difference. It runs once a minute
 * and soon after changes.
 *
 * - A finished message (only its retained original on disk, in two scans) loses its original and its copies.
 * - A copy whose message is absent here in two comparisons is discarded, as is any surplus copy.
 * - A message without a live holder, or accepted while none was available, is copied again from its original.
 * - The holder of a quarantined or deferred message learns which recipients are still pending.
 *
 * This also makes up for lost notifications and fills the registry after a restart.
 */
import { createReadStream, openSync, statSync } from 'node:fs';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { readPriorProgress, removePriorProgress } from '../protocol/prior-progress.ts';
import {
  msToNs,
  RECONCILE_INTERVAL_MIN_MS,
  RECONCILE_INTERVAL_MS,
  RECONCILE_RETRY_MS,
} from '../protocol/timing.ts';
import type { Copier } from './copier.ts';
import type { Drain } from './drain.ts';
import type { HolderNotifier } from './holder-notifier.ts';
import { findIncomingFile, findOriginalFile, listLocalMessages } from './local-messages.ts';
import type { MessageRegistry } from './message-registry.ts';
import type { OwnSpool } from './own-spool.ts';
import type { RetainedOriginals } from './retained-originals.ts';
import { readSavedProgress, removeSavedProgress, saveProgress } from './saved-progress.ts';
import {
  listPartsOnHold,
  listQuarantinedParts,
  listTlsBoundAddresses,
  listWaitingMessages,
} from './waiting-messages.ts';

const COPY_CONCURRENCY = 4; // In addition to the copies of incoming messages.
/** Pause between comparisons, per message: about twenty times the cost of reading its state. */
const PAUSE_NS_PER_MESSAGE = 200_000n;
const READ_CHUNK_BYTES = 256 * 1024;
const UNCOPIED_GRACE_MS = 2000; // A message that has just moved gets its copy within this time.

export interface CopyReconcilerPorts {
  readonly layout: Layout;
  readonly registry: MessageRegistry;
  readonly copier: Copier;
  readonly notifier: HolderNotifier;
  readonly originals: Pick<RetainedOriginals, 'release'>;
  readonly ownSpool: () => Pick<OwnSpool, 'isDropped' | 'isInDoubt' | 'removeDroppedRemnants'>;
  readonly drain: () => Pick<Drain, 'isHandingOver' | 'isHolding'>;
  /** The message was adopted without a claim. Its previous owner may have it too, and must not get a copy. */
  readonly isUnclaimed: (id: string) => boolean;
  readonly view: () => ClusterView | null;
  /** The ids that a node holds under our epoch; null if it does not respond. */
  readonly listRemoteCopies: (node: string) => Promise<string[] | null>;
  readonly nowNs: () => bigint;
  readonly log: Log;
}

export class CopyReconciler {
  readonly #ports: CopyReconcilerPorts;
  /** Copies of messages that are not here, by `<node> <id>`, and when each was first seen. */
  #orphans = new Map<string, bigint>();
  /** The next comparison comes early, to confirm the orphans that the last one found. */
  #isSecondPass = false;
  /** Messages that were being received at the last scan. They are registered only once they are accepted. */
  #arriving: ReadonlySet<string> = new Set();
  /** Quarantined files that can stand in for a missing original. */
  #substituteFiles = new Map<string, string>();
  /** Messages that cannot be copied for lack of an original; checked again at the next comparison. */
  readonly #withoutOriginal = new Set<string>();
  #folderMtimes = '';
  #isCompareRequested = false;
  /** The earliest time for a requested comparison. */
  #earliestNs = 0n;
  /** Messages whose holder was lost, with that holder. It gets a discard once there is a new holder or the message is done. */
  readonly #lostHolders = new Map<string, string>();
  #isComplete = false;
  #dueNs = 0n;
  #isComparing = false;
  #isCopying = false;
  #isStopped = false;

  constructor(ports: CopyReconcilerPorts) {
    this.#ports = ports;
  }

  /** True once every other gateway has reported what it holds under our epoch and dropped its earlier copies. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Forgets what the others hold, and makes the next comparison due. */
  reset(): void {
    this.#lostHolders.clear();
    this.#isComplete = false;
    this.#dueNs = 0n;
  }

  /** Brings the next comparison forward. */
  scheduleReconcile(): void {
    this.#isCompareRequested = true;
  }

  /** After this, a scan in progress removes nothing, because the registry no longer learns of new messages. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Never rejects. */
  async compareWhenDue(): Promise<void> {
    const { layout, nowNs, log } = this.#ports;
    // Operators delete quarantined messages and put queued ones on hold without a notification.
    const mtimes = [layout.spoolQuarantine, layout.queueCommands]
      .map((folder) => statSync(folder, { bigint: true, throwIfNoEntry: false })?.mtimeNs)
      .join();
    if (mtimes !== this.#folderMtimes) this.scheduleReconcile();
    this.#folderMtimes = mtimes;
    const isDue = nowNs() >= this.#dueNs || (this.#isCompareRequested && nowNs() >= this.#earliestNs);
    if (this.#isComparing || !isDue) return;
    this.#isComparing = true;
    this.#isCompareRequested = false;
    try {
      await this.compare();
    } catch (error) {
      log.error({ error: (error as Error).message }, 'copies not compared');
    } finally {
      this.#isSecondPass = this.#orphans.size > 0 && !this.#isSecondPass;
      const waitMs = this.#isComplete && !this.#isSecondPass ? RECONCILE_INTERVAL_MS : RECONCILE_RETRY_MS;
      this.#dueNs = nowNs() + msToNs(waitMs);
      this.#isComparing = false;
    }
  }

  /** Runs a full comparison. Rejects with file system errors. */
  async compare(): Promise<void> {
    const { registry, view } = this.#ports;
    const startedNs = this.#ports.nowNs();
    this.#dueNs = startedNs; // So that a `reset` during the comparison can be detected below.
    await this.#scanDisk(startedNs);
    const pauseNs = msToNs(RECONCILE_INTERVAL_MIN_MS) + BigInt(registry.size) * PAUSE_NS_PER_MESSAGE;
    this.#earliestNs = this.#ports.nowNs() + pauseNs;
    const orphans = new Map<string, bigint>();
    let allResponded = view() !== null;
    for (const { node, alive, role } of view()?.members ?? []) {
      if (node === view()?.self || role === 'witness') continue;
      const queriedNs = this.#ports.nowNs();
      const isBeingDiscarded = (id: string): boolean => this.#ports.notifier.isDiscarding(node, id);
      const discardingBefore = new Set([...registry.ids()].filter(isBeingDiscarded));
      const remoteIds = alive ? await this.#ports.listRemoteCopies(node) : null;
      if (remoteIds === null) allResponded = false;
      else {
        const copies = remoteIds.filter((id) => !discardingBefore.has(id) && !isBeingDiscarded(id));
        for (const [key, sinceNs] of this.#compareWith(node, new Set(copies), queriedNs))
          orphans.set(key, sinceNs);
      }
    }
    this.#orphans = orphans;
    const wasReset = this.#dueNs === 0n;
    if (allResponded && !wasReset) this.#isComplete = true;
  }

  async #scanDisk(startedNs: bigint): Promise<void> {
    const { registry, layout } = this.#ports;
    const ownSpool = this.#ports.ownSpool();
    const registered = new Set(registry.ids()); // One that finishes during the scan must not be registered again.
    const firstScan = await listLocalMessages(layout);
    await ownSpool.removeDroppedRemnants([...firstScan.live]);
    this.#arriving = firstScan.arriving;
    for (const id of firstScan.live.difference(registered)) {
      if (registry.get(id) || ownSpool.isDropped(id) || firstScan.arriving.has(id)) continue;
      this.#registerFromDisk(id);
    }
    const secondScan = await listLocalMessages(layout);
    if (this.#isStopped) return;
    const onDisk = firstScan.live.union(secondScan.live);
    for (const id of [...registry.ids()])
      if (!onDisk.has(id) && this.#predatesScan(id, startedNs)) this.onMessageDone(id);
    for (const id of secondScan.retained) if (!onDisk.has(id) && !registry.get(id)) this.onMessageDone(id);
    this.#updateWaitingMessages(ownSpool, secondScan.retained);
    this.saveProgress();
  }

  /** Registers a message with the progress that this gateway and its previous owner have saved. */
  #registerFromDisk(id: string): void {
    const { registry, layout } = this.#ports;
    registry.registerFromDisk(id);
    const saved = readSavedProgress(layout, id);
    if (saved) registry.addProgress(saved);
    const prior = readPriorProgress(layout, id);
    if (prior)
      registry.addProgress({ spoolId: id, recipients: [...prior.recipients], left: [...prior.sentIds] });
  }

  /** Finds out what is pending of each quarantined or deferred message, and sends that to its holder. */
  #updateWaitingMessages(ownSpool: Pick<OwnSpool, 'isInDoubt'>, retained: ReadonlySet<string>): void {
    const { registry, layout } = this.#ports;
    this.#substituteFiles = new Map();
    this.#withoutOriginal.clear();
    for (const [id, addresses] of listTlsBoundAddresses(layout)) registry.markTlsRequired(id, addresses);
    const waiting = listWaitingMessages(layout);
    const quarantined = listQuarantinedParts(layout);
    const onHold = listPartsOnHold(layout, (queueId) => this.#ports.drain().isHolding(queueId));
    for (const id of new Set([...waiting.keys(), ...onHold.keys()])) {
      if (ownSpool.isInDoubt(id)) continue;
      const { addresses, onlyFile } = waiting.get(id) ?? {};
      if (onlyFile) this.#substituteFiles.set(id, onlyFile);
      else if (!retained.has(id) && findOriginalFile(layout, id) === null) this.#withoutOriginal.add(id);
      if (addresses) registry.setPendingAddresses(id, [...addresses]);
      if (onHold.has(id)) registry.setHolds(id, onHold.get(id)!, quarantined.get(id));
      this.sendProgress(id);
    }
  }

  /** Never throws. */
  saveProgress(): void {
    const { registry, layout, log } = this.#ports;
    try {
      for (const [id, message] of registry.entries())
        message.savedCount = saveProgress(layout, registry.currentProgress(id)!, message.savedCount);
    } catch (error) {
      log.warn({ error: (error as Error).message }, 'cannot save the progress of waiting messages');
    }
  }

  /** Brings the holder of the message up to date. */
  sendProgress(id: string): void {
    const { registry, notifier } = this.#ports;
    const holder = registry.get(id)?.holder;
    const progress = holder ? registry.unsentProgress(id) : null;
    if (!holder || !progress) return;
    registry.markProgressSent(progress);
    notifier.progress(holder, progress);
  }

  /** The messages that no running gateway has a copy of. */
  uncopied(): string[] {
    const { registry, view, nowNs } = this.#ports;
    const alive = new Set(view()?.members.flatMap((member) => (member.alive ? [member.node] : [])));
    const beforeNs = nowNs() - msToNs(UNCOPIED_GRACE_MS);
    return [...registry.entries()].flatMap(([id, { holder, sinceNs }]) => {
      const isUncopied =
        holder === null ? sinceNs < beforeNs || this.#lostHolders.has(id) : !alive.has(holder);
      return isUncopied ? [id] : [];
    });
  }

  lacksOriginal(id: string): boolean {
    return this.#withoutOriginal.has(id);
  }

  /** True if registered before the comparison began. A later entry is newer than the disk scan. */
  #predatesScan(id: string, startedNs: bigint): boolean {
    return (this.#ports.registry.get(id)?.sinceNs ?? startedNs) < startedNs;
  }

  /** Repairs the differences from one node. Returns its orphaned copies that are not yet due to be discarded. */
  #compareWith(node: string, remoteIds: ReadonlySet<string>, queriedNs: bigint): Map<string, bigint> {
    const { registry, notifier } = this.#ports;
    const orphans = new Map<string, bigint>();
    for (const id of remoteIds) {
      const message = registry.get(id);
      if (!message) {
        // The message may be in the process of being accepted.
        if (this.#arriving.has(id)) continue;
        const sinceNs = this.#orphans.get(`${node} ${id}`) ?? queriedNs;
        if (queriedNs - sinceNs >= msToNs(RECONCILE_RETRY_MS)) notifier.discard(node, id);
        else orphans.set(`${node} ${id}`, sinceNs);
      } else if (message.holder === null) this.#onCopied(id, node);
      else if (message.holder !== node) notifier.discard(node, id);
    }
    for (const [id, message] of registry.entries()) {
      if (message.holder === node && message.sinceNs < queriedNs && !remoteIds.has(id))
        registry.register(id, null);
    }
    return orphans;
  }

  /** Cleans up after a finished message. */
  onMessageDone(id: string): void {
    const { registry, notifier, originals, layout } = this.#ports;
    const message = registry.get(id);
    if (message?.holder) notifier.discard(message.holder, id);
    if (!message || message.hasQuarantinedPart || message.savedCount > 0) removeSavedProgress(layout, id);
    if (!message || message.hasQuarantinedPart) removePriorProgress(layout, id);
    this.#discardAtLostHolder(id, null);
    registry.forget(id);
    originals.release(id, this.#isCopying);
  }

  #onCopied(id: string, holder: string): void {
    this.#ports.registry.register(id, holder);
    this.#discardAtLostHolder(id, holder);
    this.sendProgress(id);
  }

  /** Another gateway now owns these, so a lost holder must not deliver them too. */
  onHandedOver(ids: readonly string[]): void {
    for (const id of ids) this.#discardAtLostHolder(id, null);
  }

  #discardAtLostHolder(id: string, holder: string | null): void {
    const node = this.#lostHolders.get(id);
    this.#lostHolders.delete(id);
    if (node !== undefined && node !== holder) this.#ports.notifier.discard(node, id);
  }

  /** True if its holder was lost or has not acknowledged the discard. */
  mayHaveUnknownCopy(id: string): boolean {
    return this.#lostHolders.has(id) || this.#ports.notifier.hasPending(id);
  }

  /** Treats a lost holder as holding nothing. When it returns, its copies are unwanted. */
  onHolderLost(node: string): void {
    let lost = 0;
    for (const [id, { holder }] of this.#ports.registry.entries()) {
      if (holder !== node) continue;
      this.#ports.registry.register(id, null);
      this.#lostHolders.set(id, node);
      lost += 1;
    }
    if (lost > 0) this.#ports.log.warn({ node, mails: lost }, 'holder of copies is gone, copying again');
  }

  /** Copies the messages without a holder, as long as one is available. Never rejects. */
  async repairCopies(): Promise<void> {
    if (this.#isCopying || !this.#ports.copier.canCopy()) return;
    this.#isCopying = true;
    try {
      const uncopied = [...this.#ports.registry.entries()].filter(([, { holder }]) => holder === null);
      const ids = uncopied.map(([id]) => id);
      const workers = Array.from({ length: COPY_CONCURRENCY }, async () => {
        for (let id = ids.shift(); id !== undefined && this.#ports.copier.canCopy(); id = ids.shift()) {
          await this.#copy(id);
        }
      });
      await Promise.all(workers);
    } catch (error) {
      this.#ports.log.warn({ error: (error as Error).message }, 'messages without a copy: not copied yet');
    } finally {
      this.#isCopying = false;
    }
  }

  async #copy(id: string): Promise<void> {
    const { layout, ownSpool, drain } = this.#ports;
    if (this.#withoutOriginal.has(id) || ownSpool().isInDoubt(id) || drain().isHandingOver(id)) return;
    if (this.#ports.isUnclaimed(id)) return;
    const path = findOriginalFile(layout, id) ?? this.#substituteFiles.get(id);
    if (path === undefined) {
      if (this.#ports.registry.get(id)?.hasQuarantinedPart && findIncomingFile(layout, id) === null)
        this.#withoutOriginal.add(id);
      return;
    }
    const size = statSync(path, { throwIfNoEntry: false })?.size;
    if (size === undefined) return;
    // Open it immediately, because the pipeline renames the file when it has finished.
    const body = (): ReturnType<typeof createReadStream> =>
      createReadStream(path, { fd: openSync(path, 'r'), highWaterMark: READ_CHUNK_BYTES });
    const message = this.#ports.registry.get(id);
    const { neverCopied = false } = message ?? {};
    if (message) message.neverCopied = false;
    const result = await this.#ports.copier
      .copy(id, size, body, 'repair')
      .catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return { holder: null, mayExist: true };
        throw error;
      });
    // After a takeover, the return procedure settles who owns the message.
    if (result === 'deposed') return;
    if (result.holder === null) {
      if (message?.holder === null && !result.mayExist) message.neverCopied = neverCopied;
      return;
    }
    if (this.#ports.registry.get(id)) this.#onCopied(id, result.holder);
    else this.#ports.notifier.discard(result.holder, id); // It finished meanwhile.
  }
}
