/**
 * In-memory registry of this gateway's unfinished messages, with the holder and progress of each. A holder is a gateway
 * that stores the second copy of a message accepted by another one, its owner. Pure.
 *
 * `protect` reports the queue entries and reports made from a message, and `send` reports what was delivered. A message
 * is done when the pipeline has decided, nothing is quarantined and all its queue entries have left. Notifications sent
 * while this process was down are lost; the disk scan (reconcile.ts) finds such messages a minute later.
 */
import type { DecidedRecipient, ProgressNotification } from '../protocol/local-protocol.ts';
import {
  bouncedMarkers,
  mergeProgress,
  onHoldMarker,
  PER_RECIPIENT,
  parseBouncedQueueId,
  progressCount,
  type QuarantinedPart,
  quarantinedMarker,
  tlsBoundMarker,
  waitingMarkers,
} from '../protocol/progress.ts';
import type { Progress } from '../protocol/shadow-protocol.ts';

export interface MessageEntry {
  /** Null if this gateway has the only copy. */
  holder: string | null;
  /** Accepted since this process started, and no gateway is thought to have a copy (copier.ts). */
  neverCopied: boolean;
  /** Already counted as a possible duplicate. */
  isPossibleDuplicate: boolean;
  /** When the holder was last set, in monotonic nanoseconds. */
  sinceNs: bigint;
  /** Null until the pipeline has decided. */
  recipients: readonly DecidedRecipient[] | null;
  readonly queued: Set<string>;
  /** The entries of `queued` that `send` added: reports and follow-ups to a delivery. */
  readonly reportQueueIds: Set<string>;
  /** The entries of `queued` that have left the queue. */
  readonly dequeued: Set<string>;
  /** `<queueId> <address>` */
  readonly delivered: Set<string>;
  /** Part of it was quarantined, so only the disk can show when it is done. */
  hasQuarantinedPart: boolean;
  /** Progress known from previous owners and from the disk. */
  priorProgress: Progress | null;
  /** The number of progress items sent to the holder. A count suffices because progress only grows. */
  sentCount: number;
  /** The same for the progress on this gateway's disk (saved-progress.ts). */
  savedCount: number;
}

export class MessageRegistry {
  readonly #messages = new Map<string, MessageEntry>();
  readonly #nowNs: () => bigint;

  constructor(nowNs: () => bigint) {
    this.#nowNs = nowNs;
  }

  get(id: string): MessageEntry | undefined {
    return this.#messages.get(id);
  }

  get size(): number {
    return this.#messages.size;
  }

  ids(): IterableIterator<string> {
    return this.#messages.keys();
  }

  entries(): IterableIterator<[string, MessageEntry]> {
    return this.#messages.entries();
  }

  /** Copies on a holder for which `isLost` is true do not count. */
  counts(isLost = (_: string): boolean => false): { mirrored: number; unmirrored: number } {
    let copied = 0;
    for (const { holder } of this.#messages.values()) if (holder !== null && !isLost(holder)) copied += 1;
    return { mirrored: copied, unmirrored: this.#messages.size - copied };
  }

  /** Registers a message, or updates the holder of its copy. */
  register(id: string, holder: string | null): void {
    const existing = this.#messages.get(id);
    if (existing) {
      if (existing.holder !== holder) existing.sentCount = 0;
      existing.holder = holder;
      existing.neverCopied &&= holder === null;
      existing.sinceNs = this.#nowNs();
      return;
    }
    this.#messages.set(id, {
      holder,
      neverCopied: false,
      isPossibleDuplicate: false,
      sinceNs: this.#nowNs(),
      recipients: null,
      queued: new Set(),
      reportQueueIds: new Set(),
      dequeued: new Set(),
      delivered: new Set(),
      hasQuarantinedPart: false,
      priorProgress: null,
      sentCount: 0,
      savedCount: 0,
    });
  }

  /** Registers a message that is being accepted although no gateway has taken a copy. */
  registerWithoutCopy(id: string): void {
    this.register(id, null);
    this.#messages.get(id)!.neverCopied = true;
  }

  /** Registers a message that was found on disk. It may have parts that no notification will mention. */
  registerFromDisk(id: string): void {
    if (this.#messages.has(id)) return;
    this.register(id, null);
    this.#messages.get(id)!.hasQuarantinedPart = true;
  }

  /** Adds progress that does not come from this gateway's notifications. */
  addProgress(progress: Progress): void {
    const message = this.#messages.get(progress.spoolId);
    if (!message) return;
    const merged = mergeProgress(message.priorProgress, progress);
    if (message.priorProgress === null || !isSameProgress(merged, message.priorProgress))
      message.sentCount = 0;
    message.priorProgress = merged;
  }

  /** Records that only these addresses are still pending. */
  setPendingAddresses(spoolId: string, addresses: readonly string[]): void {
    this.addProgress({ spoolId, recipients: [], left: waitingMarkers(addresses) });
  }

  /** Records that the copies for these addresses are bound to verified TLS. */
  markTlsRequired(spoolId: string, addresses: readonly string[]): void {
    this.addProgress({ spoolId, recipients: [], left: addresses.map(tlsBoundMarker) });
  }

  /** Exactly these addresses and queue entries are on hold, and exactly these parts are quarantined by rules. */
  setHolds(spoolId: string, onHold: readonly string[], quarantined: readonly QuarantinedPart[] = []): void {
    this.addProgress({
      spoolId,
      recipients: [],
      left: [onHoldMarker(onHold), quarantinedMarker(quarantined)],
    });
  }

  forget(id: string): void {
    this.#messages.delete(id);
  }

  /** Applies a notification and returns its effect on the message. */
  apply(notification: ProgressNotification): 'unchanged' | 'progress' | 'done' {
    const { spoolId } = notification;
    const message = this.#messages.get(spoolId);
    if (!message) return 'unchanged';
    switch (notification.type) {
      case 'decided':
        // A second decision concerns a released part. The first still applies to the other recipients.
        message.recipients = mergeRecipients(message.recipients, notification.recipients);
        for (const queueId of notification.queued) message.queued.add(queueId);
        message.hasQuarantinedPart ||= notification.hasQuarantinedPart;
        if (notification.markers?.length)
          this.addProgress({ spoolId, recipients: [], left: [...notification.markers] });
        break;
      case 'reported':
        message.queued.add(notification.queueId);
        message.reportQueueIds.add(notification.queueId);
        if (!notification.bounced && !notification.markers) return 'unchanged';
        this.addProgress({
          spoolId,
          recipients: [],
          left: [...bouncedMarkers(notification.bounced ?? []), ...(notification.markers ?? [])],
        });
        break;
      case 'delivered':
        for (const address of notification.to) message.delivered.add(`${notification.queueId} ${address}`);
        break;
      case 'dequeued':
        message.dequeued.add(notification.queueId);
        break;
    }
    return isDone(message) ? 'done' : 'progress';
  }

  /** The progress to send to the holder; null if the holder is up to date. */
  unsentProgress(id: string): Progress | null {
    const progress = this.currentProgress(id);
    return progress && progressCount(progress) > this.#messages.get(id)!.sentCount ? progress : null;
  }

  currentProgress(id: string): Progress | null {
    const message = this.#messages.get(id);
    if (!message) return null;
    const pending = [...message.reportQueueIds.difference(message.dequeued)];
    const recipients = (message.recipients ?? [])
      .filter((recipient) => isRecipientDone(message, recipient, pending.length === 0))
      .map(({ recipient }) => recipient);
    // An entry does not count as done while its bounce is queued.
    const failed = new Set(pending.map(parseBouncedQueueId));
    const left = [...message.dequeued].filter((queueId) => !failed.has(queueId));
    if (recipients.length > 0 || message.priorProgress?.recipients.length) left.push(PER_RECIPIENT);
    const progress = mergeProgress(message.priorProgress, { spoolId: id, recipients, left });
    // Drops the entries that the merge has removed, which frees the notices that have been sent.
    const current = new Set(progress.left);
    message.priorProgress &&= {
      ...message.priorProgress,
      left: message.priorProgress.left.filter((entry) => current.has(entry)),
    };
    return progress;
  }

  markProgressSent(progress: Progress): void {
    const message = this.#messages.get(progress.spoolId);
    if (message) message.sentCount = Math.max(message.sentCount, progressCount(progress));
  }
}

const hasSameItems = (a: readonly string[], b: readonly string[]): boolean =>
  new Set(a).symmetricDifference(new Set(b)).size === 0;

const isSameProgress = (a: Progress, b: Progress): boolean =>
  hasSameItems(a.recipients, b.recipients) && hasSameItems(a.left, b.left);

function mergeRecipients(
  previous: MessageEntry['recipients'],
  latest: readonly DecidedRecipient[],
): readonly DecidedRecipient[] {
  if (previous === null && latest.length < 2) return latest;
  const merged = new Map(previous?.map((decided) => [decided.recipient, decided]));
  for (const decided of latest) {
    // After failed TLS, the copies for other addresses are not decided again, and may still be queued.
    const others = merged
      .get(decided.recipient)
      ?.copies.filter(({ deliverTo }) => deliverTo !== decided.recipient);
    merged.set(decided.recipient, { ...decided, copies: [...(others ?? []), ...decided.copies] });
  }
  return [...merged.values()];
}

function isDone({ recipients, hasQuarantinedPart, queued, dequeued }: MessageEntry): boolean {
  if (recipients === null || hasQuarantinedPart) return false;
  for (const queueId of queued) if (!dequeued.has(queueId)) return false;
  return true;
}

/**
 * True if all of the recipient's entries were delivered, or deleted by a rule or an operator. A bounce counts only once
 * its report has left.
 */
function isRecipientDone(
  message: MessageEntry,
  { copies, isIncomplete }: DecidedRecipient,
  isReported: boolean,
): boolean {
  const isFinished = ({ queueId, deliverTo }: DecidedRecipient['copies'][number]): boolean =>
    message.delivered.has(`${queueId} ${deliverTo}`) || (isReported && message.dequeued.has(queueId));
  return !isIncomplete && copies.every(isFinished);
}
