/**
 * The mails of this gateway that are not done: who holds the copy of each, and how far it is. In memory, pure.
 *
 * What a mail became is told by `protect` (the queued copies and reports) and `send` (what left). A mail is done when the
 * line has decided, nothing is held, and all that was queued has left. What was told while this process was away is not
 * known here: the look at the disk (reconcile.ts) finds such mails done a minute later.
 */
import type { DecidedRecipient, MailNews } from './local-wire.ts';
import {
  bouncedMarkers,
  mergedProgress,
  onHoldMarker,
  PER_RECIPIENT,
  type QuarantinedPart,
  quarantinedMarker,
  waitingMarkers,
} from './progress.ts';
import type { Progress } from './shadow-protocol.ts';

/** The bounce for a queue entry. While it is queued, that entry does not count as done. */
const FAILURE_REPORT = /^(.+)\.(?:f\d+\.\d+|x\d*|b\d+)$/;

export interface MailEntry {
  /** null: this gateway has the only copy. */
  holder: string | null;
  /** When that became so, monotonic nanoseconds. */
  sinceNs: bigint;
  /** null while the line has not decided. */
  recipients: readonly DecidedRecipient[] | null;
  readonly queued: Set<string>;
  /** Those of `queued` that `send` has added: reports, and what follows a delivery. */
  readonly reported: Set<string>;
  readonly left: Set<string>;
  /** `<queueId> <address>` */
  readonly delivered: Set<string>;
  /** Something of it was put aside: only the disk can tell when all is done. */
  held: boolean;
  /** What previous owners and the disk say about it. */
  known: Progress | null;
  /** What the holder knows, counted: progress only grows. */
  told: number;
}

export class MailRegistry {
  readonly #mails = new Map<string, MailEntry>();
  readonly #nowNs: () => bigint;

  constructor(nowNs: () => bigint) {
    this.#nowNs = nowNs;
  }

  get(id: string): MailEntry | undefined {
    return this.#mails.get(id);
  }

  get size(): number {
    return this.#mails.size;
  }

  ids(): IterableIterator<string> {
    return this.#mails.keys();
  }

  entries(): IterableIterator<[string, MailEntry]> {
    return this.#mails.entries();
  }

  counts(): { mirrored: number; unmirrored: number } {
    let copied = 0;
    for (const { holder } of this.#mails.values()) if (holder !== null) copied += 1;
    return { mirrored: copied, unmirrored: this.#mails.size - copied };
  }

  /** A mail of this gateway, and who holds its copy now. */
  note(id: string, holder: string | null): void {
    const known = this.#mails.get(id);
    if (known) {
      if (known.holder !== holder) known.told = 0;
      known.holder = holder;
      known.sinceNs = this.#nowNs();
      return;
    }
    this.#mails.set(id, {
      holder,
      sinceNs: this.#nowNs(),
      recipients: null,
      queued: new Set(),
      reported: new Set(),
      left: new Set(),
      delivered: new Set(),
      held: false,
      known: null,
      told: 0,
    });
  }

  /** A message that was found on disk. It may have parts that no notification will mention. */
  found(id: string): void {
    if (this.#mails.has(id)) return;
    this.note(id, null);
    this.#mails.get(id)!.held = true;
  }

  /** Adds progress that does not come from this gateway's notifications. */
  learn(progress: Progress): void {
    const mail = this.#mails.get(progress.spoolId);
    if (!mail) return;
    const known = mergedProgress(mail.known, progress);
    if (textOf(known) !== textOf(mail.known)) mail.told = 0;
    mail.known = known;
  }

  /** The message needs nothing more for any other address. */
  waitsFor(spoolId: string, addresses: readonly string[]): void {
    this.learn({ spoolId, recipients: [], left: waitingMarkers(addresses) });
  }

  /** Its queue entries for exactly these addresses are on hold, and exactly these parts are quarantined by rules. */
  onHoldFor(
    spoolId: string,
    addresses: readonly string[],
    quarantined: readonly QuarantinedPart[] = [],
  ): void {
    this.learn({ spoolId, recipients: [], left: [onHoldMarker(addresses), quarantinedMarker(quarantined)] });
  }

  forget(id: string): void {
    this.#mails.delete(id);
  }

  /** What follows: nothing, some more is done of it, or all is. */
  apply(news: MailNews): 'nothing' | 'progress' | 'done' {
    const mail = this.#mails.get(news.spoolId);
    if (!mail) return 'nothing';
    switch (news.type) {
      case 'decided':
        // The second time it is for a part that was released: the first decision stands for the others.
        mail.recipients = mergedRecipients(mail.recipients, news.recipients);
        for (const queueId of news.queued) mail.queued.add(queueId);
        mail.held ||= news.held;
        break;
      case 'reported':
        mail.queued.add(news.queueId);
        mail.reported.add(news.queueId);
        if (!news.bounced) return 'nothing';
        this.learn({ spoolId: news.spoolId, recipients: [], left: bouncedMarkers(news.bounced) });
        break;
      case 'delivered':
        for (const address of news.to) mail.delivered.add(`${news.queueId} ${address}`);
        break;
      case 'gone':
        mail.left.add(news.queueId);
        break;
    }
    return isDone(mail) ? 'done' : 'progress';
  }

  /** What its holder should know; null when it knows it. */
  progressOf(id: string): Progress | null {
    const mail = this.#mails.get(id);
    if (!mail) return null;
    const pending = [...mail.reported.difference(mail.left)];
    const recipients = (mail.recipients ?? [])
      .filter((recipient) => needsNothing(mail, recipient, pending.length === 0))
      .map(({ recipient }) => recipient);
    const failed = new Set(pending.map((report) => FAILURE_REPORT.exec(report)?.[1]));
    const left = [...mail.left].filter((queueId) => !failed.has(queueId));
    if (recipients.length > 0 || mail.known?.recipients.length) left.push(PER_RECIPIENT);
    const progress = mergedProgress(mail.known, { spoolId: id, recipients, left });
    return progress.recipients.length + progress.left.length <= mail.told ? null : progress;
  }

  toldProgress({ spoolId, recipients, left }: Progress): void {
    const mail = this.#mails.get(spoolId);
    if (mail) mail.told = Math.max(mail.told, recipients.length + left.length);
  }
}

const textOf = (progress: Progress | null): string =>
  JSON.stringify(progress && [progress.recipients.toSorted(), progress.left.toSorted()]);

function mergedRecipients(
  before: MailEntry['recipients'],
  now: readonly DecidedRecipient[],
): readonly DecidedRecipient[] {
  const again = new Set(now.map(({ recipient }) => recipient));
  return [...(before ?? []).filter(({ recipient }) => !again.has(recipient)), ...now];
}

function isDone({ recipients, held, queued, left }: MailEntry): boolean {
  if (recipients === null || held) return false;
  for (const queueId of queued) if (!left.has(queueId)) return false;
  return true;
}

/** Delivered in every copy, or deleted by a rule or an operator. A bounced one needs its report to have left. */
function needsNothing(mail: MailEntry, { copies, open }: DecidedRecipient, isReported: boolean): boolean {
  const isOver = ({ queueId, deliverTo }: DecidedRecipient['copies'][number]): boolean =>
    mail.delivered.has(`${queueId} ${deliverTo}`) || (isReported && mail.left.has(queueId));
  return !open && copies.every(isOver);
}
