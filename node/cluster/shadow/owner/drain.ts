/**
 * Hands over all of this gateway's messages before it leaves the cluster.
 *
 *   stop accepting ─▶ pipeline finishes ─▶ first attempt for each queued message ─▶ deferred and quarantined
 *   messages go to the holders of their copies ─▶ nothing left here
 *
 * A message is handed over only while nothing here is working on it. `send` puts its queue entries on hold once no
 * attempt is in progress, and it must stay that way for two polls, because `send` reports deliveries with a slight
 * delay. The holder first receives the message's progress, then adopts the copy and confirms, and only then is the
 * local message removed.
 *
 * The ids are persisted before the handover is requested, so that a restart repeats the request and gets the same
 * result. If the drain is cancelled, the remaining messages are processed here.
 */

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { watchRunLevel } from '#node/platform/levels/run-level.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import type { DrainState } from '../protocol/drain-protocol.ts';
import { describeUncopyable } from '../protocol/uncopied.ts';
import { DrainHolds } from './drain-holds.ts';
import type { HolderNotifier } from './holder-notifier.ts';
import { listMessageLocations, type MessageLocations } from './local-messages.ts';
import type { MessageRegistry } from './message-registry.ts';
import { listPartsOnHold, listQuarantinedParts, listWaitingMessages } from './waiting-messages.ts';

const POLL_MS = 500;
const SETTLE_MS = 1000; // `receive` rereads its policy several times within this period (spool-policy.ts).
/** Time allowed for a first delivery attempt. A message that the next hop accepts immediately needs no handover. */
const FIRST_ATTEMPT_MS = 5000;
const SUCCESSORS_WAIT_MS = 30_000; // How long to wait for the takeover of a removed holder.
const BATCH_SIZE = 500; // Messages per request. The holder moves each file and syncs several times.
/** At this run level, a message that `protect` or `send` has started stays where it is and cannot be handed over. */
const RUN_LEVEL_STOPPED_REASON =
  'its run level is "stopped": set it to "draining", under System or with sealgate system run-level';

const handoverSchema = z.object({ v: z.literal(1), holder: z.string(), ids: z.array(z.string()) });
type Handover = Omit<z.infer<typeof handoverSchema>, 'v'>;

export interface DrainPorts {
  readonly layout: Layout;
  readonly registry: MessageRegistry;
  readonly notifier: Pick<HolderNotifier, 'progress' | 'flush'>;
  /** Returns the messages that the holder has adopted, or null if it does not respond. */
  readonly requestAdoption: (holder: string, ids: readonly string[]) => Promise<readonly string[] | null>;
  /** Returns the messages that other gateways own after the removal of `holder`, or null if not all of them know yet. */
  readonly querySuccessors: (holder: string, ids: readonly string[]) => Promise<readonly string[] | null>;
  /** Drops messages that now belong to another gateway. */
  readonly relinquish: (ids: readonly string[]) => Promise<void>;
  /** Triggers a search for messages that finished without a notification. */
  readonly scheduleReconcile: () => void;
  /** Counts messages that another gateway may deliver too. */
  readonly onPossibleDuplicates: (ids: readonly string[], formerMember: string) => void;
  /** The message cannot be copied, so it must be delivered from here. */
  readonly lacksOriginal: (id: string) => boolean;
  /** Whether another gateway currently accepts copies. */
  readonly canCopy: () => boolean;
  /** Copies are disabled in the settings, so messages that cannot be delivered stay here. */
  readonly isCopyingDisabled: () => boolean;
  /** True for every node until the membership is known. */
  readonly isMember: (node: string) => boolean;
  readonly getNodeName: (node: string) => string;
  readonly onChange: () => void;
  readonly log: Log;
}

export class Drain {
  readonly #ports: DrainPorts;
  readonly #markerFile: string;
  readonly #handoverFile: string;
  #handover: Handover | null;
  #isDraining: boolean;
  #sinceMs = performance.now();
  #lastPollMs = Number.NEGATIVE_INFINITY;
  #holderRemovedMs: number | null = null;
  #handedOverCount = 0;
  #blockedReason = '';
  /** Messages that were idle at the last poll. */
  #idle = new Set<string>();
  readonly #holds: DrainHolds;
  readonly #runLevel: ReturnType<typeof watchRunLevel>;

  constructor(ports: DrainPorts) {
    this.#ports = ports;
    this.#markerFile = join(ports.layout.shadow, 'draining');
    this.#handoverFile = join(ports.layout.shadow, 'handing.json');
    this.#isDraining = existsSync(this.#markerFile);
    this.#holds = new DrainHolds(ports.layout, join(ports.layout.shadow, 'on-hold.json'));
    this.#runLevel = watchRunLevel(ports.layout, ports.log);
    this.#handover = readHandover(this.#handoverFile);
  }

  get isDraining(): boolean {
    return this.#isDraining;
  }

  /** The message's handover has been requested but not yet confirmed. */
  isHandingOver(id: string): boolean {
    return this.#handover?.ids.includes(id) ?? false;
  }

  /** The queue entry is on hold for the handover only. */
  isHolding(queueId: string): boolean {
    return this.#holds.has(queueId);
  }

  begin(): void {
    if (this.#isDraining) return;
    mkdirSync(this.#ports.layout.shadow, { recursive: true, mode: FOLDER_MODE });
    writeFileSync(this.#markerFile, '', { mode: FILE_MODE });
    this.#isDraining = true;
    this.#sinceMs = performance.now();
    this.#handedOverCount = 0;
    this.#idle.clear();
    this.#ports.log.warn('draining: handing over messages and accepting no new mail');
    this.#ports.onChange();
  }

  /** Resumes local processing, except for messages that another gateway may have taken. */
  end(): void {
    if (!this.#isDraining) return;
    rmSync(this.#markerFile, { force: true });
    this.#isDraining = false;
    this.#blockedReason = '';
    this.#ports.log.warn('accepting mail again');
    this.#ports.onChange();
  }

  /** Right after the drain starts, waits until no more mail can be accepted before counting. */
  async state(): Promise<DrainState> {
    const unsettledMs = this.#sinceMs + SETTLE_MS - performance.now();
    if (this.#isDraining && unsettledMs > 0) await sleep(unsettledMs);
    const locations = await listMessageLocations(this.#ports.layout);
    const { inPipeline, queued, quarantined } = locations;
    const isStalledByRunLevel = inPipeline.size + queued.size > 0 && this.#runLevel() === 'stopped';
    // A holder that has not been notified that a message is done would deliver it again when this gateway stops.
    const copied = [...this.#ports.registry.entries()].flatMap(([id, { holder }]) => (holder ? [id] : []));
    return {
      draining: this.#isDraining,
      left: new Set([...inPipeline, ...queued, ...quarantined, ...copied]).size,
      inLine: inPipeline.size,
      queued: queued.size,
      held: quarantined.size,
      handedOver: this.#handedOverCount,
      waitsFor: this.#blockedReason || (isStalledByRunLevel ? RUN_LEVEL_STOPPED_REASON : ''),
    };
  }

  /** Call periodically. Rejects with file system errors. */
  async tick(): Promise<void> {
    if (performance.now() - this.#lastPollMs < POLL_MS) return;
    if (this.#handover !== null) await this.#completeHandover(this.#handover);
    if (!this.#isDraining)
      this.#holds.release((queueId) => !this.isHandingOver(extractSpoolId(queueId) ?? ''));
    else if (this.#handover === null) await this.#poll();
    this.#lastPollMs = performance.now();
  }

  async #poll(): Promise<void> {
    const { layout, registry } = this.#ports;
    const locations = await listMessageLocations(layout);
    if (!this.#ports.isCopyingDisabled()) this.#putOnHold();
    const isEmpty = locations.inPipeline.size + locations.queued.size + locations.quarantined.size === 0;
    if (isEmpty && registry.counts().mirrored > 0) this.#ports.scheduleReconcile();
    const previouslyIdle = this.#idle;
    this.#idle = findIdleMessages(layout, locations);
    const ready = [...this.#idle.intersection(previouslyIdle)];
    const byHolder = Object.groupBy(ready, (id) => registry.get(id)?.holder ?? '');
    const { '': uncopied = [], ...copied } = byHolder;
    this.#blockedReason = this.#describeBlocker(uncopied.length, locations);
    for (const [holder, ids = []] of Object.entries(copied))
      await this.#handOver(holder, ids.slice(0, BATCH_SIZE));
  }

  #cannotMove(id: string): boolean {
    return !this.#ports.registry.get(id)?.holder && this.#ports.lacksOriginal(id);
  }

  #describeBlocker(uncopiedCount: number, { queued, quarantined }: MessageLocations): string {
    const stuck = [...queued.union(quarantined)].filter((id) => this.#cannotMove(id)).length;
    if (stuck > 0 && !this.#ports.isCopyingDisabled()) return describeUncopyable(stuck);
    if (uncopiedCount === 0) return '';
    if (this.#ports.isCopyingDisabled())
      return `${uncopiedCount} messages have no copy because spool.shadow is off: this gateway has to deliver them`;
    return this.#ports.canCopy()
      ? `${uncopiedCount} messages have to be copied to another gateway first`
      : `no other gateway can accept ${uncopiedCount} messages`;
  }

  /** Deferred entries are put on hold immediately, since their retry may be hours away. New ones get time for a first attempt. */
  #putOnHold(): void {
    const { deferred, fresh } = listQueue(this.#ports.layout);
    const firstAttemptElapsed = performance.now() - this.#sinceMs > FIRST_ATTEMPT_MS;
    const ids = deferred.flatMap(({ queueId, held }) => (held ? [] : [queueId]));
    // An alert or report without a spool file cannot move either.
    const mustStay = (queueId: string): boolean => {
      const spoolId = extractSpoolId(queueId);
      return spoolId === null || this.#cannotMove(spoolId);
    };
    this.#holds.hold(
      (firstAttemptElapsed ? [...ids, ...fresh] : ids).filter((queueId) => !mustStay(queueId)),
    );
    this.#holds.release(mustStay);
  }

  async #handOver(holder: string, ids: readonly string[]): Promise<void> {
    const { layout, registry, notifier } = this.#ports;
    const waiting = listWaitingMessages(layout);
    const quarantined = listQuarantinedParts(layout);
    const onHold = listPartsOnHold(layout, (queueId) => this.isHolding(queueId));
    for (const id of ids) {
      if (onHold.has(id)) registry.setHolds(id, onHold.get(id)!, quarantined.get(id));
      const addresses = waiting.get(id)?.addresses;
      if (addresses) registry.setPendingAddresses(id, [...addresses]);
      const progress = registry.unsentProgress(id);
      if (progress === null) continue;
      registry.markProgressSent(progress);
      notifier.progress(holder, progress);
    }
    if (!(await notifier.flush(holder))) return this.#reportUnresponsive(holder);
    const handover = { holder, ids: [...ids] };
    writeHandover(this.#handoverFile, handover);
    this.#handover = handover;
    await this.#completeHandover(handover);
  }

  #reportUnresponsive(holder: string): void {
    this.#blockedReason = `${this.#ports.getNodeName(holder)} holds message copies and is not responding`;
  }

  /** The removed holder may have taken the messages and passed them on. Returns null if it must be retried. */
  async #queryAfterHolderRemoval({ holder, ids }: Handover): Promise<readonly string[] | null> {
    this.#holderRemovedMs ??= performance.now();
    const taken = await this.#ports.querySuccessors(holder, ids);
    if (taken === null && performance.now() - this.#holderRemovedMs < SUCCESSORS_WAIT_MS) return null;
    this.#holderRemovedMs = null;
    return taken ?? [];
  }

  async #completeHandover(handover: Handover): Promise<void> {
    const { registry, requestAdoption, isMember, relinquish, onPossibleDuplicates, log } = this.#ports;
    const { holder, ids } = handover;
    const response = await requestAdoption(holder, ids);
    if (response === null && isMember(holder)) return this.#reportUnresponsive(holder);
    const taken = response ?? (await this.#queryAfterHolderRemoval(handover));
    if (taken === null) return this.#reportUnresponsive(holder);
    if (response === null && taken.length < ids.length) {
      log.warn(
        { holder, mails: ids.length - taken.length },
        'a gateway that has left may have taken messages: they may arrive twice',
      );
      onPossibleDuplicates([...new Set(ids).difference(new Set(taken))], holder);
    }
    await relinquish(taken);
    const takenIds = new Set(taken);
    this.#holds.forget((queueId) => takenIds.has(extractSpoolId(queueId) ?? ''));
    // The holder has no copy of these, so a new one must be made.
    for (const id of ids) if (!takenIds.has(id) && registry.get(id)) registry.register(id, null);
    rmSync(this.#handoverFile, { force: true });
    this.#handover = null;
    this.#handedOverCount += taken.length;
    log.info({ holder, mails: taken.length }, 'messages were handed over');
  }
}

/** Messages that are quarantined or on hold, with no part in the pipeline or possibly being delivered. */
function findIdleMessages(
  layout: Layout,
  { inPipeline, queued, quarantined }: MessageLocations,
): Set<string> {
  const { deferred, fresh } = listQueue(layout);
  const toSpoolIds = (queueIds: readonly string[]): Set<string> =>
    new Set(queueIds.flatMap((queueId) => extractSpoolId(queueId) ?? []));
  const onHold = deferred.filter(({ held }) => held).map(({ queueId }) => queueId);
  const awaitingRetry = deferred.filter(({ held }) => !held).map(({ queueId }) => queueId);
  return toSpoolIds(onHold)
    .intersection(queued)
    .union(quarantined)
    .difference(inPipeline)
    .difference(toSpoolIds([...fresh, ...awaitingRetry]));
}

function writeHandover(path: string, handover: Handover): void {
  replaceFile(path, JSON.stringify({ v: 1, ...handover }), FILE_MODE, { sync: 'fsync' });
}

export function readHandover(path: string): Handover | null {
  if (!existsSync(path)) return null;
  return handoverSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
}
