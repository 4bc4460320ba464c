/** The parsed messages in the spool that a reply may have to wait for, by thread key and by subject phrase. */

import { listPhrases, toMailingPattern, withoutNumbers } from '#domain/mail/subject-phrases.ts';
import { parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';

interface Subject {
  readonly text: string;
  readonly sender: string | null;
  readonly organisation?: string;
  /** Only the external recipients. */
  readonly recipients: readonly string[];
}

export interface Identity {
  readonly messageId: string | undefined;
  /** The thread keys under which it will be marked if it is protected. */
  readonly keys: readonly string[];
  /** Absent if the message stays inside. */
  readonly subject?: Subject;
}

export interface Original extends Identity {
  readonly spoolId: string;
  readonly acceptedAtMs: number;
  /** Those phrases of its subject that apply to any sender and recipient. */
  readonly distinctivePhrases: readonly string[];
  readonly mailingPattern: string;
}

export class OriginalIndex {
  readonly #bySpoolId = new Map<string, Original>();
  /** By thread key and by the phrases of their subjects, oldest first. */
  readonly #byKey = new Map<string, Original[]>();

  get(spoolId: string): Original | undefined {
    return this.#bySpoolId.get(spoolId);
  }

  add(spoolId: string, identity: Identity): void {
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
    this.#bySpoolId.set(spoolId, original);
    for (const key of keys) {
      const originals = this.#byKey.get(key) ?? [];
      const index = originals.findLastIndex(({ acceptedAtMs }) => acceptedAtMs <= original.acceptedAtMs);
      originals.splice(index + 1, 0, original);
      this.#byKey.set(key, originals);
    }
  }

  /** Returns false if the message is not in the index. */
  delete(spoolId: string): boolean {
    const original = this.#bySpoolId.get(spoolId);
    if (original === undefined) return false;
    this.#bySpoolId.delete(spoolId);
    for (const key of original.keys) {
      const originals = this.#byKey.get(key)!;
      originals.splice(originals.indexOf(original), 1);
      if (originals.length === 0) this.#byKey.delete(key);
    }
    return true;
  }

  /** An older message that `applies`, under the first of the keys that has one. */
  findEarlier(
    spoolId: string,
    keys: readonly string[],
    applies: (original: Original, key: string) => boolean = () => true,
  ): Original | undefined {
    const messageId = this.#bySpoolId.get(spoolId)?.messageId;
    const acceptedAtMs = getAcceptanceTime(spoolId);
    // A mail server may submit one message in several parts.
    const isOriginal = (other: Original): boolean =>
      other.acceptedAtMs < acceptedAtMs && (messageId === undefined || other.messageId !== messageId);
    for (const key of keys) {
      // The latest one, because it usually leaves last.
      const original = this.#byKey.get(key)?.findLast((other) => isOriginal(other) && applies(other, key));
      if (original !== undefined) return original;
    }
    return undefined;
  }
}

/** The messages of a mailing do not wait for each other: one that is deferred would hold up all the rest. */
export function mayRepeat(
  { subject, mailingPattern }: Original,
  original: Original,
  phrase: string,
): boolean {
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

export const getAcceptanceTime = (spoolId: string): number => parseSpoolIdTime(spoolId) ?? 0;
