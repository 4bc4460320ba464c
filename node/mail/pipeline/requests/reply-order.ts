/** Keeps a reply from being decided before the gateway can know whether its conversation is protected. */

import { listPhrases, toMailingPattern, withoutNumbers } from '#domain/mail/subject-phrases.ts';
import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type ClusterView, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';

/** Other gateways offer their marks every two seconds (node/cluster/peer/conversation-replication.ts). */
const CATCH_UP_MS = 5000;
/** Counts from when a message enters a worker. After that, replies are deferred instead of waiting in their workers. */
const PARSE_WAIT_MS = 5000;

/** Why a reply is deferred. */
export interface ReplyWait {
  readonly reason: string;
  readonly subcode?: ErrorSubcode;
}

const CATCHING_UP: ReplyWait = { reason: 'the gateway is catching up on protected conversations' };
const UNREAD: ReplyWait = {
  reason: 'an earlier message, which may belong to the conversation, has not been read yet',
};
const ORIGINAL_WAITING: ReplyWait = {
  reason: 'an earlier message of the conversation is still waiting',
  subcode: 'original-waiting',
};

interface Unparsed {
  readonly deadlineMs: number;
  readonly parsed: PromiseWithResolvers<void>;
}

interface Subject {
  readonly text: string;
  readonly sender: string | null;
  readonly organisation?: string;
  /** Only the external recipients. */
  readonly recipients: readonly string[];
}

interface Identity {
  readonly messageId: string | undefined;
  /** The thread keys under which it will be marked if it is protected. */
  readonly keys: readonly string[];
  /** Absent if the message stays inside. */
  readonly subject?: Subject;
}

interface Original extends Identity {
  readonly spoolId: string;
  readonly acceptedAtMs: number;
  /** Those phrases of its subject that apply to any sender and recipient. */
  readonly distinctivePhrases: readonly string[];
  readonly mailingPattern: string;
}

export class ReplyOrder {
  readonly #nowMs: () => number;
  #caughtUpAtMs = -Infinity;
  /** Whether each other gateway was present in the latest view. */
  #presence = new Map<string, boolean>();
  /** The messages that have not yet been in a worker, oldest first. */
  readonly #queued: string[] = [];
  /** By spool id. */
  readonly #unparsed = new Map<string, Unparsed>();
  readonly #identities = new Map<string, Original>();
  /** By thread key and by the phrases of their subjects, oldest first. */
  readonly #originals = new Map<string, Original[]>();
  /** The original that each reply found in the spool at its latest attempt. */
  readonly #awaited = new Map<string, string>();

  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** A gateway that is seen for the first time, or again, may have marks that this one lacks. */
  updateCluster(view: Pick<ClusterView, 'self' | 'quorum' | 'members'>): void {
    const previous = this.#presence;
    this.#presence = new Map(listOtherGateways(view).map(({ node, alive }) => [node, view.quorum && alive]));
    for (const [node, isPresent] of this.#presence)
      if (!previous.has(node) || (isPresent && !previous.get(node)))
        this.#caughtUpAtMs = this.#nowMs() + CATCH_UP_MS;
  }

  /** The gateway is in a cluster but reaches no other gateway, so it may have missed any number of marks. */
  get isPartitioned(): boolean {
    return this.#presence.size > 0 && ![...this.#presence.values()].includes(true);
  }

  /** The message waits for a worker, where a smaller one may overtake it. */
  enqueue(spoolId: string): void {
    const index = this.#queued.findLastIndex((otherId) => !isOlder(spoolId, otherId));
    this.#queued.splice(index + 1, 0, spoolId);
  }

  /** The message enters a worker. */
  enter(spoolId: string): void {
    this.#awaited.delete(spoolId);
    if (this.#identities.has(spoolId)) return;
    this.#dequeue(spoolId);
    this.#unparsed.set(spoolId, {
      deadlineMs: this.#nowMs() + PARSE_WAIT_MS,
      parsed: Promise.withResolvers(),
    });
  }

  /** Without `identity`, no reply waits for the message. */
  identify(spoolId: string, identity?: Identity): void {
    this.#unparsed.get(spoolId)?.parsed.resolve();
    if (!this.#unparsed.delete(spoolId) || identity === undefined) return;
    const subject = identity.subject?.text ?? '';
    const phrases = listPhrases(subject);
    const keys = [...new Set([...identity.keys, ...phrases.map(({ text }) => text)])];
    const original = {
      ...identity,
      keys,
      spoolId,
      acceptedAtMs: getAcceptanceTime(spoolId),
      distinctivePhrases: phrases.flatMap(({ text, isDistinctive }) => (isDistinctive ? text : [])),
      mailingPattern: toMailingPattern(subject),
    };
    this.#identities.set(spoolId, original);
    for (const key of keys) {
      const originals = this.#originals.get(key) ?? [];
      const index = originals.findLastIndex(({ acceptedAtMs }) => acceptedAtMs <= original.acceptedAtMs);
      originals.splice(index + 1, 0, original);
      this.#originals.set(key, originals);
    }
  }

  /** The message has left the spool. */
  remove(spoolId: string): void {
    this.#awaited.delete(spoolId);
    const original = this.#identities.get(spoolId);
    if (original === undefined) {
      this.#dequeue(spoolId);
      return;
    }
    this.#identities.delete(spoolId);
    for (const key of original.keys) {
      const originals = this.#originals.get(key)!;
      originals.splice(originals.indexOf(original), 1);
      if (originals.length === 0) this.#originals.delete(key);
    }
  }

  /** Records why the message is deferred. A reply that is deferred for another reason does not wait for its original yet. */
  defer(spoolId: string, subcode: ErrorSubcode | undefined): void {
    if (subcode !== 'original-waiting') this.#awaited.delete(spoolId);
  }

  /** The spool id of the earlier message that this one waits for, if any. */
  findAwaited(spoolId: string): string | undefined {
    return this.#awaited.get(spoolId);
  }

  /** Why marks may still be added to these keys, or null. Only older messages count, so no two wait for each other. */
  async reasonToWait(spoolId: string, referenced: readonly string[]): Promise<ReplyWait | null> {
    const messageId = this.#identities.get(spoolId)?.messageId;
    // Some ticket systems make a message refer to itself.
    const keys = referenced.filter((key) => key !== messageId);
    if (keys.length === 0) return null;
    if (this.#nowMs() < this.#caughtUpAtMs) return CATCHING_UP;
    if (this.#hasQueuedPredecessor(spoolId) || !(await this.#awaitParsing(spoolId))) return UNREAD;
    return this.#awaitOriginal(spoolId, keys, () => true);
  }

  /**
   * Why one of these phrases may still be recorded as hidden, or null. Nearly every message has a subject, so only one with
   * a prefix is deferred for a message that cannot be read soon.
   */
  async reasonToWaitForSubject(spoolId: string, phrases: readonly string[]): Promise<ReplyWait | null> {
    const message = this.#identities.get(spoolId);
    if (message?.subject === undefined || phrases.length === 0) return null;
    const isUnread = !(await this.#awaitParsing(spoolId)) || this.#hasQueuedPredecessor(spoolId);
    if (isUnread && /\p{L} ?[:\uff1a]/u.test(message.subject.text)) return UNREAD;
    return this.#awaitOriginal(spoolId, phrases, (original, phrase) => mayRepeat(message, original, phrase));
  }

  #awaitOriginal(
    spoolId: string,
    keys: readonly string[],
    applies: (original: Original, key: string) => boolean,
  ): ReplyWait | null {
    const messageId = this.#identities.get(spoolId)?.messageId;
    const acceptedAtMs = getAcceptanceTime(spoolId);
    // A mail server may submit one message in several parts.
    const isOriginal = (other: Original): boolean =>
      other.acceptedAtMs < acceptedAtMs && (messageId === undefined || other.messageId !== messageId);
    for (const key of keys) {
      // The latest one, because it usually leaves last.
      const original = this.#originals
        .get(key)
        ?.findLast((other) => isOriginal(other) && applies(other, key));
      if (original === undefined) continue;
      this.#awaited.set(spoolId, original.spoolId);
      return ORIGINAL_WAITING;
    }
    return null;
  }

  #hasQueuedPredecessor(spoolId: string): boolean {
    const [oldest] = this.#queued;
    return oldest !== undefined && isOlder(oldest, spoolId);
  }

  /** Returns whether the older messages that are in a worker have been parsed in time. */
  async #awaitParsing(spoolId: string): Promise<boolean> {
    for (const [otherId, { deadlineMs, parsed }] of [...this.#unparsed]) {
      if (!isOlder(otherId, spoolId)) continue;
      const waitMs = deadlineMs - this.#nowMs();
      if (waitMs > 0) await withTimeout(parsed.promise, waitMs);
      if (this.#unparsed.get(otherId)?.parsed === parsed) return false;
    }
    return true;
  }

  #dequeue(spoolId: string): void {
    const index = this.#queued.indexOf(spoolId);
    if (index >= 0) this.#queued.splice(index, 1);
  }
}

/** The messages of a mailing do not wait for each other: one that is deferred would hold up all the rest. */
function mayRepeat({ subject, mailingPattern }: Original, original: Original, phrase: string): boolean {
  const earlier = original.subject;
  if (!subject || !earlier) return false;
  // A receipt has no sender, and so no organisation yet.
  if (subject.organisation && earlier.organisation && subject.organisation !== earlier.organisation)
    return false;
  const isSameSender = subject.sender === earlier.sender;
  const recipients = new Set(earlier.recipients);
  const sharesRecipient = subject.recipients.some((address) => recipients.has(address));
  if (isSameSender && mailingPattern === original.mailingPattern)
    return sharesRecipient && withoutNumbers(subject.text).length > withoutNumbers(earlier.text).length;
  if (original.distinctivePhrases.includes(phrase)) return true;
  return mailingPattern !== phrase && (isSameSender || sharesRecipient);
}

const getAcceptanceTime = (spoolId: string): number => parseSpoolIdTime(spoolId) ?? 0;

const isOlder = (spoolId: string, otherId: string): boolean =>
  getAcceptanceTime(spoolId) < getAcceptanceTime(otherId);
