/**
 * Records the subjects that the gateway has hidden, and finds them in later subjects
 * (docs/development/adr/0036-protected-conversations.md). They are kept in the store of conversation marks.
 */

import { hash } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { listPhrases } from '#domain/mail/subject-phrases.ts';
import { containedTopicKeys, isTopicKey } from '#domain/mail/thread-keys.ts';
import { CONVERSATION_MARK, type ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';
import type { HiddenSubject } from '#node/mail/pipeline/contracts/requests.ts';
import type { MarkStore } from '#node/storage/conversations/mark-store.ts';

type Store = Pick<MarkStore, 'find' | 'add'>;

const HIDDEN = CONVERSATION_MARK.encrypted | CONVERSATION_MARK.subjectHidden;
/**
 * The value for a key that only has to exist. Stored under a phrase's key, it means that the phrase is hidden only for
 * certain addresses, each of which has a key of its own.
 */
const PRESENT = 1;
/** A key with an address counts in the period in which it was recorded, and in the next. */
const PERIOD_MS = { from: 7 * DAY_MS, to: 30 * DAY_MS } as const;
/** One in 4,096 addresses has the same digest, so the files identify nobody. */
const ADDRESS_DIGEST_CHARS = 3;

type Role = keyof typeof PERIOD_MS;

const phraseKey = (organisation: string, phrase: string): string => `subject:${organisation} ${phrase}`;

/** Marks the message that first hid a subject, so that its other parts and later decisions do not count as repeating it. */
const originKey = (origin: string): string => `origin:${origin}`;

/** Marks a topic as not recorded by release 1.0.0, which stored only the topic of a hidden subject. */
const supersededKey = (topicKey: string): string => `superseded:${topicKey}`;

function toScope(role: Role, address: string, atMs: number): string {
  const digest = hash('sha256', addressKey(address)).slice(0, ADDRESS_DIGEST_CHARS);
  return `${role}:${Math.floor(atMs / PERIOD_MS[role])} ${digest}`;
}

export async function recordHiddenSubject(store: Store, hidden: HiddenSubject, nowMs: number): Promise<void> {
  const { organisation, subject, reach, sender, recipients } = hidden;
  const general: string[] = [];
  const limited: string[] = [];
  const scoped: string[] = [];
  const recipientScopes = recipients.map((address) => toScope('to', address, nowMs));
  for (const { text, isDistinctive, isSingleWord } of listPhrases(subject)) {
    const key = phraseKey(organisation, text);
    if (isDistinctive && reach !== 'recipients') {
      general.push(key);
      continue;
    }
    limited.push(key);
    const scopes = new Set(recipientScopes);
    // A sender uses a word such as "Update" in too many unrelated subjects.
    if (reach === 'everyone' && sender !== null && !isSingleWord) scopes.add(toScope('from', sender, nowMs));
    for (const scope of scopes) scoped.push(`${scope} ${key}`);
  }
  if (reach === 'method') {
    if (general.length > 0) await addInOrder(store, hidden, [[general, CONVERSATION_MARK.encrypted]]);
    return;
  }
  await Promise.all([
    addInOrder(store, hidden, [
      [general, HIDDEN],
      [limited, PRESENT],
    ]),
    store.add(scoped, PRESENT, { isShortLived: true }),
  ]);
}

/** The entries share one write, in which the origin comes first. */
function addInOrder(
  store: Store,
  { origin, isRepeated }: HiddenSubject,
  entries: readonly (readonly [keys: readonly string[], marks: ConversationFlags])[],
): Promise<unknown> {
  return Promise.all([
    store.add(isRepeated ? [] : [originKey(origin)], PRESENT),
    ...entries.map(([keys, marks]) => store.add(keys, marks)),
  ]);
}

/** The keys to record with a conversation's, so that its subject is not taken for one that release 1.0.0 hid. */
export async function listSupersededKeys(
  store: Store,
  keys: readonly string[],
  marks: ConversationFlags,
): Promise<string[]> {
  if (!(marks & CONVERSATION_MARK.subjectHidden)) return [];
  const topics = keys.filter(isTopicKey);
  const legacyTopics = await filterLegacyTopics(store, topics);
  return topics.filter((key) => !legacyTopics.includes(key)).map(supersededKey);
}

/** The topics whose subject release 1.0.0 has hidden. */
async function filterLegacyTopics(store: Store, topics: readonly string[]): Promise<string[]> {
  const stored = await findAll(store, topics);
  const hidden = topics.filter((_, index) => stored[index]! & CONVERSATION_MARK.subjectHidden);
  const superseded = await findAll(store, hidden.map(supersededKey));
  return hidden.filter((_, index) => superseded[index] === 0);
}

interface SubjectQuery {
  readonly organisation: string;
  readonly origin: string;
  readonly subjects: readonly string[];
  /** The phrases in `subjects`; null if there are too many. */
  readonly candidates: readonly string[] | null;
  readonly sender: string | null;
  readonly recipients: readonly string[];
  /** When the message was accepted, and the present. */
  readonly timesMs: readonly number[];
  /** Whether more than its subject ties the message to a conversation with a hidden subject. */
  isInHiddenThread(): Promise<boolean>;
}

/** Returns the marks that the message gets for its subject. They include `subjectHidden` if the hiding was required. */
export async function findHiddenSubject(store: Store, query: SubjectQuery): Promise<ConversationFlags> {
  const marks = await findMarks(store, query);
  if (marks === 0) return 0;
  const [isOrigin] = await store.find([originKey(query.origin)]);
  return isOrigin ? 0 : marks;
}

async function findMarks(store: Store, query: SubjectQuery): Promise<ConversationFlags> {
  if (query.candidates === null) return HIDDEN; // A subject that was not searched may contain a hidden one.
  const keys = query.candidates.map((phrase) => phraseKey(query.organisation, phrase));
  const stored = await findAll(store, keys);
  const marks = stored.reduce((combined, found) => combined | found, 0) & HIDDEN;
  if (marks === HIDDEN) return HIDDEN;
  const limited = keys.filter((_, index) => stored[index]! & PRESENT);
  if (limited.length > 0 && (await isInScope(store, limited, query))) return HIDDEN;
  const legacyTopics = await filterLegacyTopics(store, containedTopicKeys(query.subjects));
  return legacyTopics.length > 0 ? HIDDEN : marks;
}

async function isInScope(store: Store, keys: readonly string[], query: SubjectQuery): Promise<boolean> {
  const listScopes = (role: Role, address: string): string[] =>
    query.timesMs.flatMap((atMs) => [
      toScope(role, address, atMs),
      toScope(role, address, atMs - PERIOD_MS[role]),
    ]);
  const scopes = new Set([
    ...(query.sender === null ? [] : listScopes('from', query.sender)),
    ...query.recipients.flatMap((address) => listScopes('to', address)),
  ]);
  const scoped = keys.flatMap((key) => [...scopes].map((scope) => `${scope} ${key}`));
  return (await store.find(scoped)).some(Boolean) || query.isInHiddenThread();
}

/** Skips an empty search, because a dry run reads all files for each one. */
const findAll = async (store: Store, keys: readonly string[]): Promise<ConversationFlags[]> =>
  keys.length === 0 ? [] : store.find(keys);
