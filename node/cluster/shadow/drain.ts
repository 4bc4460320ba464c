/**
 * This gateway gives away all that it has accepted, before it leaves the cluster.
 *
 *   no new mail ─▶ the line ends what it has ─▶ a first attempt for each queued mail ─▶ what is left, deferred and held,
 *   becomes a mail of the gateway that has its copy ─▶ nothing left here
 *
 * A mail is handed over only when nobody here works on it: its queued copies are put on hold by `send`, which does so when
 * no attempt is under way. It has to lie so at two looks, since `send` tells a moment later what has left. The holder is told first how far the mail is; then it makes the copy its own and says so, and
 * what is here goes. Which mails were asked to be taken is on disk before they are: a restart asks again, and the answer
 * is the same. Ended before its end, everything left goes on here.
 */

import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { followRunLevel } from '#node/platform/levels/run-level.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { spoolIdIn } from '#node/storage/spool/spool-id.ts';
import { DrainHolds } from './drain-holds.ts';
import type { DrainState } from './drain-protocol.ts';
import type { HolderNotifier } from './holder-notifier.ts';
import { type MessageLocations, messageLocations } from './local-messages.ts';
import type { MessageRegistry } from './message-registry.ts';
import { cannotBeCopied } from './uncopied.ts';
import { addressesOnHold, quarantinedParts, waitingMessages } from './waiting-messages.ts';

const POLL_MS = 500;
const SETTLE_MS = 1000; // `receive` looks at its policy several times within it (spool-policy.ts).
/** Queued mails have so long for a first attempt: what a next server takes at once needs no other gateway. */
const FIRST_ATTEMPT_MS = 5000;
const HEIRS_MS = 30_000; // For the takeover of a removed holder.
const AT_ONCE = 500; // Mails of one request: the holder moves each file and syncs some times.
/** A mail that `protect` or `send` has begun then stays where it is, and cannot be handed over. */
const STOPPED = 'its run level is "stopped": set it to "draining", under System or by sealgate system level';

const handingSchema = z.object({ v: z.literal(1), holder: z.string(), ids: z.array(z.string()) });
type Handing = Omit<z.infer<typeof handingSchema>, 'v'>;

export interface DrainPorts {
  readonly layout: Layout;
  readonly registry: MessageRegistry;
  readonly news: Pick<HolderNotifier, 'progress' | 'flush'>;
  /** Those that the holder has as its own now; null: not answered. */
  readonly askTake: (holder: string, ids: readonly string[]) => Promise<readonly string[] | null>;
  /** Those that other gateways own after the removal of `holder`; null: not all can tell yet. */
  readonly askHeirs: (holder: string, ids: readonly string[]) => Promise<readonly string[] | null>;
  /** Another gateway has them for good: nothing of them is done here any more. */
  readonly letGo: (ids: readonly string[]) => Promise<void>;
  /** Looks for mails that are done though nobody has told so. */
  readonly compareSoon: () => void;
  /** Mails that may be delivered by another gateway, too. */
  readonly onDoubtful: (count: number) => void;
  /** The message cannot be copied, so it has to leave from here. */
  readonly lacksOriginal: (id: string) => boolean;
  /** Another gateway takes copies now. */
  readonly canCopy: () => boolean;
  /** No copies are made by setting: what cannot leave by itself stays. */
  readonly copiesOff: () => boolean;
  /** Before anything is known everybody is. */
  readonly isMember: (node: string) => boolean;
  readonly nameOf: (node: string) => string;
  readonly onChange: () => void;
  readonly log: Log;
}

export class Drain {
  readonly #ports: DrainPorts;
  readonly #marker: string;
  readonly #handingFile: string;
  #handing: Handing | null;
  #draining: boolean;
  #sinceMs = performance.now();
  #lookedMs = Number.NEGATIVE_INFINITY;
  #holderRemovedMs: number | null = null;
  #handedOver = 0;
  #waitsFor = '';
  /** At the last look. */
  #resting = new Set<string>();
  readonly #holds: DrainHolds;
  readonly #runLevel: ReturnType<typeof followRunLevel>;

  constructor(ports: DrainPorts) {
    this.#ports = ports;
    this.#marker = join(ports.layout.shadow, 'draining');
    this.#handingFile = join(ports.layout.shadow, 'handing.json');
    this.#draining = existsSync(this.#marker);
    this.#holds = new DrainHolds(ports.layout, join(ports.layout.shadow, 'on-hold.json'));
    this.#runLevel = followRunLevel(ports.layout, ports.log);
    this.#handing = readHanding(this.#handingFile);
  }

  get isDraining(): boolean {
    return this.#draining;
  }

  /** Asked to be taken by another gateway, which has not said that it has. */
  isHanding(id: string): boolean {
    return this.#handing?.ids.includes(id) ?? false;
  }

  /** The queue entry is on hold for the handover only. */
  isHolding(queueId: string): boolean {
    return this.#holds.has(queueId);
  }

  begin(): void {
    if (this.#draining) return;
    mkdirSync(this.#ports.layout.shadow, { recursive: true, mode: FOLDER_MODE });
    writeFileSync(this.#marker, '', { mode: FILE_MODE });
    this.#draining = true;
    this.#sinceMs = performance.now();
    this.#handedOver = 0;
    this.#resting.clear();
    this.#ports.log.warn('gives away its mails: none is accepted from now on');
    this.#ports.onChange();
  }

  /** What is left goes on here, but for what another gateway may have taken. */
  end(): void {
    if (!this.#draining) return;
    rmSync(this.#marker, { force: true });
    this.#draining = false;
    this.#waitsFor = '';
    this.#ports.log.warn('accepts mails again');
    this.#ports.onChange();
  }

  /** What is counted soon after the beginning waits until no mail is accepted for sure. */
  async state(): Promise<DrainState> {
    const unsettledMs = this.#sinceMs + SETTLE_MS - performance.now();
    if (this.#draining && unsettledMs > 0) await wait(unsettledMs);
    const places = await messageLocations(this.#ports.layout);
    const { line, queued, held } = places;
    // A holder that has not been told that a mail is done delivers it again when this gateway stops.
    const copied = [...this.#ports.registry.entries()].flatMap(([id, { holder }]) => (holder ? [id] : []));
    return {
      draining: this.#draining,
      left: new Set([...line, ...queued, ...held, ...copied]).size,
      inLine: line.size,
      queued: queued.size,
      held: held.size,
      handedOver: this.#handedOver,
      waitsFor:
        this.#waitsFor || (line.size + queued.size > 0 && this.#runLevel() === 'stopped' ? STOPPED : ''),
    };
  }

  /** Now and then. Rejects with errors of the file system. */
  async tick(): Promise<void> {
    if (performance.now() - this.#lookedMs < POLL_MS) return;
    if (this.#handing !== null) await this.#settle(this.#handing);
    if (!this.#draining) this.#holds.release((queueId) => !this.isHanding(spoolIdIn(queueId) ?? ''));
    else if (this.#handing === null) await this.#look();
    this.#lookedMs = performance.now();
  }

  async #look(): Promise<void> {
    const { layout, registry } = this.#ports;
    const places = await messageLocations(layout);
    if (!this.#ports.copiesOff()) this.#putOnHold();
    const isEmpty = places.line.size + places.queued.size + places.held.size === 0;
    if (isEmpty && registry.counts().mirrored > 0) this.#ports.compareSoon();
    const before = this.#resting;
    this.#resting = restingMails(layout, places);
    const ready = [...this.#resting.intersection(before)];
    const byHolder = Object.groupBy(ready, (id) => registry.get(id)?.holder ?? '');
    const { '': bare = [], ...copied } = byHolder;
    this.#waitsFor = this.#reason(bare.length, places);
    for (const [holder, ids = []] of Object.entries(copied)) await this.#hand(holder, ids.slice(0, AT_ONCE));
  }

  #cannotMove(id: string): boolean {
    return !this.#ports.registry.get(id)?.holder && this.#ports.lacksOriginal(id);
  }

  #reason(bare: number, { queued, held }: MessageLocations): string {
    const stuck = [...queued.union(held)].filter((id) => this.#cannotMove(id)).length;
    if (stuck > 0 && !this.#ports.copiesOff()) return cannotBeCopied(stuck);
    if (bare === 0) return '';
    if (this.#ports.copiesOff())
      return `${bare} mails have no copy, since spool.shadow is off: they leave by themselves`;
    return this.#ports.canCopy()
      ? `${bare} mails get a copy on another gateway first`
      : `no other gateway takes ${bare} mails`;
  }

  /** What was tried before waits for hours; what was not has a moment. */
  #putOnHold(): void {
    const { deferred, fresh } = listQueue(this.#ports.layout);
    const hadTime = performance.now() - this.#sinceMs > FIRST_ATTEMPT_MS;
    const ids = deferred.flatMap(({ queueId, held }) => (held ? [] : [queueId]));
    const stays = (queueId: string): boolean => this.#cannotMove(spoolIdIn(queueId) ?? '');
    this.#holds.put((hadTime ? [...ids, ...fresh] : ids).filter((queueId) => !stays(queueId)));
    this.#holds.release(stays);
  }

  async #hand(holder: string, ids: readonly string[]): Promise<void> {
    const { layout, registry, news: notification } = this.#ports;
    const waiting = waitingMessages(layout);
    const quarantined = quarantinedParts(layout);
    const onHold = addressesOnHold(layout, (queueId) => this.isHolding(queueId));
    for (const id of ids) {
      if (onHold.has(id)) registry.onHoldFor(id, onHold.get(id)!, quarantined.get(id));
      const addresses = waiting.get(id)?.addresses;
      if (addresses) registry.waitsFor(id, [...addresses]);
      const progress = registry.progressOf(id);
      if (progress === null) continue;
      registry.progressSent(progress);
      notification.progress(holder, progress);
    }
    if (!(await notification.flush(holder))) return this.#waitFor(holder);
    const handing = { holder, ids: [...ids] };
    writeHanding(this.#handingFile, handing);
    this.#handing = handing;
    await this.#settle(handing);
  }

  #waitFor(holder: string): void {
    this.#waitsFor = `${this.#ports.nameOf(holder)} has copies of mails and does not answer`;
  }

  /** The removed holder may have taken the messages and passed them on. Null: ask again. */
  async #takenFromRemoved({ holder, ids }: Handing): Promise<readonly string[] | null> {
    this.#holderRemovedMs ??= performance.now();
    const taken = await this.#ports.askHeirs(holder, ids);
    if (taken === null && performance.now() - this.#holderRemovedMs < HEIRS_MS) return null;
    this.#holderRemovedMs = null;
    return taken ?? [];
  }

  async #settle(handing: Handing): Promise<void> {
    const { registry, askTake, isMember, letGo, onDoubtful, log } = this.#ports;
    const { holder, ids } = handing;
    const response = await askTake(holder, ids);
    if (response === null && isMember(holder)) return this.#waitFor(holder);
    const taken = response ?? (await this.#takenFromRemoved(handing));
    if (taken === null) return this.#waitFor(holder);
    if (response === null && taken.length < ids.length) {
      log.warn(
        { holder, mails: ids.length - taken.length },
        'a gateway that has left may have taken mails: they may arrive twice',
      );
      onDoubtful(ids.length - taken.length);
    }
    await letGo(taken);
    const isTaken = new Set(taken);
    this.#holds.forget((queueId) => isTaken.has(spoolIdIn(queueId) ?? ''));
    // It has no copy of these (any more): another one is made.
    for (const id of ids) if (!isTaken.has(id) && registry.get(id)) registry.note(id, null);
    rmSync(this.#handingFile, { force: true });
    this.#handing = null;
    this.#handedOver += taken.length;
    log.info({ holder, mails: taken.length }, 'mails were handed over');
  }
}

/** Something of them is held, here or in the queue, and nothing is in the line or may be under way. */
function restingMails(layout: Layout, { line, queued, held }: MessageLocations): Set<string> {
  const { deferred, fresh } = listQueue(layout);
  const mailsOf = (queueIds: readonly string[]): Set<string> =>
    new Set(queueIds.flatMap((queueId) => spoolIdIn(queueId) ?? []));
  const deferredIds = (isHeld: boolean): string[] =>
    deferred.flatMap((one) => (Boolean(one.held) === isHeld ? [one.queueId] : []));
  return mailsOf(deferredIds(true))
    .intersection(queued)
    .union(held)
    .difference(line)
    .difference(mailsOf([...fresh, ...deferredIds(false)]));
}

function writeHanding(path: string, handing: Handing): void {
  writeFileSync(`${path}.new`, JSON.stringify({ v: 1, ...handing }), { mode: FILE_MODE, flush: true });
  renameSync(`${path}.new`, path);
}

export function readHanding(path: string): Handing | null {
  if (!existsSync(path)) return null;
  return handingSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
}
