/** Searches the whole event log for one data subject, and redacts the events that mention them. */

import { setImmediate as yieldToOthers } from 'node:timers/promises';
import { BATCH_BYTES_MAX, type RedactedContent, type StoredEvent } from '#consensus/event-log.ts';
import { redactionBytes } from '#consensus/redact-events.ts';
import { settingsStream } from '#domain/admin/setup/settings-record.ts';
import { canonicalJson, parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import { OFFLINE_NUMBER_MIN, PDF_PASSWORD_EVENT } from '#domain/partners/pdf/pdf-pair.ts';
import { toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { flattenConditions } from '#domain/policy/conditions/condition.ts';
import { attributeName } from '#domain/users/attribute-names.ts';
import { DataSubject } from '#domain/users/erasure/data-subject.ts';
import type { RemainingData, RemainingKind } from '#domain/users/erasure/erasure.ts';
import { mapStrings, someString } from '#domain/users/erasure/mentions.ts';
import type { Pseudonym } from '#domain/users/erasure/pseudonym.ts';
import { type ImportedPart, redactList } from '#domain/users/erasure/redact-list.ts';
import {
  isPersonalDataStream,
  type Payload,
  redactRecord,
  streamCategory,
} from '#domain/users/erasure/redact-record.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { hasOwnData, type PersonalData } from './find-personal-data.ts';
import type { SubjectIdentity } from './identify.ts';
import type { LogPorts } from './log-ports.ts';
import { settingStillMentions, settingsFileMentions } from './setting-mentions.ts';

const PAGE_EVENTS = 500;
const EVENT_OVERHEAD_BYTES = 1024;
const TIME_SLICE_MS = 15;
const CALL_BYTES_MAX = 16 * 1024 * 1024; // Half of what the ledger accepts.

/** The ledger does not redact these. */
const IMMUTABLE_STREAMS = new Set(['redactions', 'cluster', 'log-format']);
/** Each stream of these categories is about one key, link, message or request. */
const SINGLE_TOPIC_CATEGORIES = new Set([
  'certificate',
  'openpgp',
  'key',
  'upload-link',
  'webmail-letter',
  'approval',
]);
/** Stream categories from which a resumed erasure reads the subject's names. */
const IDENTITY_SOURCES = new Set(['certificate', 'openpgp', 'person', 'people-list']);
/** The ledger applies this much in one append. */
const ATOMIC_MAX = { events: 100, bytes: 1024 * 1024 };
/** A stream is renamed in one call and one append. These limits leave room for the events that the erasure adds. */
const RENAMED_MAX = { events: 20_000, callBytes: 2 * CALL_BYTES_MAX, appendBytes: (7 / 8) * BATCH_BYTES_MAX };

interface Change {
  readonly event: StoredEvent;
  readonly content: RedactedContent;
}

export interface Redaction {
  readonly subject: DataSubject;
  readonly changes: readonly Change[];
  /** What the log must keep. */
  readonly remains: readonly RemainingData[];
  /** The identity's `otherAddresses`, plus subaddresses that have data of their own. */
  readonly otherAddresses: readonly string[];
  /** A stream that cannot be renamed. */
  readonly oversizedStream: { readonly category: string; readonly events: number } | null;
}

interface SearchContext {
  readonly models: ReadModels;
  readonly subject: DataSubject;
  readonly data: PersonalData;
  readonly testedAttributes: ReadonlySet<string>;
  /** The streams that have turned out to concern the data subject. */
  readonly subjectStreams: Set<string>;
  readonly keptKeys: Set<string>;
  readonly keptLists: Set<string>;
}

interface SearchResult {
  readonly changes: Change[];
  /** For each setting's stream that has mentioned the data subject, whether its current value does. */
  readonly isStillMentioned: Map<string, boolean>;
  readonly hasNewerData: boolean;
}

/** Changes nothing. */
export async function planRedaction(
  deps: LogPorts,
  identity: SubjectIdentity,
  pseudonym: Pseudonym,
  data: PersonalData,
): Promise<Redaction> {
  const { models } = deps;
  const inUse = new Map<string, boolean>();
  const belongsToOther = (address: string): boolean =>
    [models.directory.findPrimaryAddress(address) ?? [], models.directory.findUsersByName(address)]
      .flat()
      .some((holder) => holder !== identity.address);
  const isInUse = (address: string): boolean =>
    memoised(inUse, address, () => belongsToOther(address) || hasOwnData(models, address, deps.nowMs()));
  const subject = new DataSubject(identity, pseudonym, isInUse);
  const search: SearchContext = {
    models,
    subject,
    data,
    testedAttributes: testedAttributes(models),
    subjectStreams: new Set(),
    keptKeys: new Set(),
    keptLists: new Set(),
  };
  const { changes, isStillMentioned, hasNewerData } = await searchLog(deps, search);
  if (settingsFileMentions(deps.settings, subject))
    isStillMentioned.set(settingsStream(deps.settings.node), true);
  const otherAddresses = [...identity.otherAddresses, ...[...inUse.keys()].filter(isInUse)];
  const activeSettings = [...isStillMentioned.keys()].filter((stream) => isStillMentioned.get(stream));
  const remains = [
    ...listKeptData(search, activeSettings),
    ...toRemaining('other-address', otherAddresses.length),
    ...toRemaining('namesake', Number(identity.hasNamesake)),
    ...toRemaining('newer-data', Number(hasNewerData)),
  ];
  return { subject, changes, remains, otherAddresses, oversizedStream: await findOversizedStream(changes) };
}

async function searchLog(deps: LogPorts, search: SearchContext): Promise<SearchResult> {
  const { subject } = search;
  const redactedStreams = new Set<string>();
  let hasNewerData = false;
  const isStillMentioned = new Map<string, boolean>();
  const changes: Change[] = [];
  for await (const event of readAllEvents(deps)) {
    const { stream } = event;
    // A statement must stay verifiable, and never contains an address.
    if (IMMUTABLE_STREAMS.has(stream) || (event.kind === 'AddressErased' && event.schema > 1)) continue;
    if (event.redacted !== undefined) redactedStreams.add(stream);
    const content = redactContent(event, search);
    if (content === null) continue;
    // During an interruption, a stream that was renamed already may have begun again. Two streams cannot be merged.
    if (content.stream !== stream && redactedStreams.has(content.stream)) {
      hasNewerData = true;
      continue;
    }
    const isSetting = !isPersonalDataStream(stream) && streamCategory(stream) !== 'people-list';
    const mentionsSubject =
      content.payload !== event.payload ||
      (streamCategory(stream) === 'operator' && subject.isMentionedIn(stream));
    if (isSetting && mentionsSubject && !isStillMentioned.has(stream))
      isStillMentioned.set(stream, await settingStillMentions(deps, stream, subject));
    const effectiveContent = isStillMentioned.get(stream) ? { ...content, payload: event.payload } : content;
    const isSame = (['stream', 'actor', 'reason', 'payload'] as const).every(
      (name) => effectiveContent[name] === event[name],
    );
    if (!isSame) changes.push({ event, content: effectiveContent });
  }
  return { changes, isStillMentioned, hasNewerData };
}

/** The keys, lists, rules and settings that name the data subject and are still in use. */
function listKeptData(
  { subject, data, keptKeys, keptLists }: SearchContext,
  activeSettings: readonly string[],
): RemainingData[] {
  const isRuleSetStream = (stream: string): boolean => stream.startsWith('policy/rule-book');
  const otherSettings = activeSettings.filter((stream) => !isRuleSetStream(stream));
  const redactName = (name: string): string => subject.redactMentions(name, true);
  return [
    ...toRemaining('shared-key', keptKeys.difference(data.streamsToRevoke).size),
    ...toRemaining('external-revocation', keptKeys.intersection(data.streamsToRevoke).size),
    ...toRemaining('directory', keptLists.size, [...keptLists].map(redactName)),
    ...toRemaining('rules', activeSettings.filter(isRuleSetStream).length),
    ...toRemaining('settings', otherSettings.length, otherSettings.map(redactName)),
  ];
}

const toRemaining = (kind: RemainingKind, count: number, names: readonly string[] = []): RemainingData[] =>
  count === 0 ? [] : [{ kind, count, names }];

const estimateBytes = (changes: readonly Change[]): number =>
  changes.reduce((sum, { event }) => sum + event.payload.length + EVENT_OVERHEAD_BYTES, 0);

async function findOversizedStream(changes: readonly Change[]): Promise<Redaction['oversizedStream']> {
  const renamed = changes.filter(({ event, content }) => content.stream !== event.stream);
  for (const [stream, streamChanges] of Map.groupBy(renamed, ({ event }) => event.stream)) {
    const oversized = { category: streamCategory(stream), events: streamChanges.length };
    if (streamChanges.length > RENAMED_MAX.events || estimateBytes(streamChanges) > RENAMED_MAX.callBytes)
      return oversized;
    let bytes = 0;
    for (const [index, { event, content }] of streamChanges.entries()) {
      bytes += redactionBytes(event, content);
      if (index % ATOMIC_MAX.events === 0) await yieldToOthers();
    }
    if (bytes > RENAMED_MAX.appendBytes) return oversized;
  }
  return null;
}

export async function* readAllEvents({ ledger }: LogPorts): AsyncGenerator<StoredEvent> {
  for (let from = 1n; ; ) {
    const events = await ledger.read(from, PAGE_EVENTS);
    let yieldAtMs = performance.now() + TIME_SLICE_MS;
    for (const event of events) {
      yield event;
      if (performance.now() < yieldAtMs) continue;
      await yieldToOthers();
      yieldAtMs = performance.now() + TIME_SLICE_MS;
    }
    if (events.length < PAGE_EVENTS) return;
    from += BigInt(PAGE_EVENTS);
  }
}

function testedAttributes({ policy, organisations }: ReadModels): Set<string> {
  const records = [policy, ...organisations.names().map((name) => policy.get(name))];
  const rules = records.flatMap(({ published, draft }) => [
    ...(published?.book.rules ?? []),
    ...(draft?.book.rules ?? []),
  ]);
  const conditions = rules.flatMap(({ when }) => flattenConditions(when));
  return new Set(
    conditions.flatMap((condition) =>
      'attribute' in condition ? [attributeName(condition.attribute.name).toLowerCase()] : [],
    ),
  );
}

/** Null if the event cannot concern the data subject. An unchanged payload is the same object. */
function redactContent(event: StoredEvent, search: SearchContext): RedactedContent | null {
  const { subject, subjectStreams } = search;
  const { position, redacted, stream, actor, reason } = event;
  const json = Buffer.from(
    event.payload.buffer,
    event.payload.byteOffset,
    event.payload.byteLength,
  ).toString();
  const isKnown = subjectStreams.has(stream.replace(/^key-export\//, 'key/'));
  if (!isKnown && !subject.mayAppearIn(`${stream} ${actor} ${reason} ${json}`)) return null;
  const category = streamCategory(stream);
  const payload = JSON.parse(json) as Payload;
  const hasAddress = (value: unknown): boolean => someString(value, (text) => subject.hasAddressIn(text));
  // The reason for importing a list is about all of its entries.
  const isInPayload = category !== 'people-list' && hasAddress(payload);
  if (isInPayload && SINGLE_TOPIC_CATEGORIES.has(category)) subjectStreams.add(stream);
  const isAboutSubject = isKnown || isInPayload || hasAddress([stream, actor, reason]);
  const redactedFields = redactPayload(event, payload, search, { isInPayload, isAboutSubject });
  const bytes = redactedFields === payload ? event.payload : canonicalJson(redactedFields);
  return {
    position,
    ...(redacted !== undefined && { redacted }),
    stream: isPersonalDataStream(stream) ? subject.redactAddresses(stream) : stream,
    actor: /^(?:partner|sender)\//.test(actor) ? subject.redactAddresses(actor) : actor,
    reason: subject.redactMentions(reason, isAboutSubject),
    payload: Buffer.compare(bytes, event.payload) === 0 ? event.payload : bytes,
  };
}

function redactPayload(
  { stream, kind }: StoredEvent,
  payload: Payload,
  search: SearchContext,
  { isInPayload, isAboutSubject }: { readonly isInPayload: boolean; readonly isAboutSubject: boolean },
): object {
  const { subject, data, models } = search;
  const category = streamCategory(stream);
  const id = stream.slice(category.length + 1);
  if (data.keptStreams.has(stream)) return payload;
  if (category === 'people-list') {
    if (kind !== 'PeopleListImported') return payload;
    const { part, isComplete } = redactList(
      payload as unknown as ImportedPart,
      subject,
      search.testedAttributes,
    );
    if (!isComplete) search.keptLists.add(models.directory.list(id)?.name ?? id);
    return part;
  }
  if (!isPersonalDataStream(stream))
    return mapStrings(payload, (text) => subject.redactUnambiguousMentions(text));
  const isLiveKey =
    category === 'key' && models.ownKeys.get(id) !== null && !data.erasable['private-key']?.includes(id);
  if (isLiveKey) return payload;
  const isKey = category === 'certificate' || category === 'openpgp';
  if (isKey && isInPayload && (data.streamsToRevoke.has(stream) || staysInUse(category, id, search))) {
    search.keptKeys.add(stream);
    return payload;
  }
  const isOwn = isKey ? isInPayload : search.subjectStreams.has(stream) || subject.hasAddressIn(stream);
  return redactRecord(stream, payload, subject, { isOwn, isAboutSubject });
}

/** Whether a certificate or key that names the data subject is still needed with its contents. */
function staysInUse(category: string, id: string, { models, data, subject }: SearchContext): boolean {
  const { erasable, blockedStreams } = data;
  const erasedIds = [erasable.certificate, erasable['own-certificate'], erasable['openpgp-key']].flat();
  if (erasedIds.includes(id) || blockedStreams.includes(`${category}/${id}`)) return false;
  if (category === 'certificate')
    return models.certificates.get(id) !== null && !models.certificates.isErased(id);
  // An update may have dropped the data subject from a key that someone else still uses.
  const { addresses, userIds } = models.partnerKeys.get(id)?.facts ?? {};
  return someString([addresses, userIds], (text) => subject.hasAddressIn(text));
}

/** Returns false if the log has changed since it was searched. Resolves when the read models have been rebuilt. */
export async function applyRedaction(
  deps: LogPorts,
  { changes, subject }: Redaction,
  { actor }: CommandMeta,
): Promise<boolean> {
  const { ledger, feed } = deps;
  try {
    let last: bigint | null = null;
    for (const call of splitIntoCalls(changes)) {
      const contents: RedactedContent[] = [];
      for (const change of call) contents.push(await withMovedPassword(deps, change, subject));
      last = (await ledger.redact(contents, { actor, atMs: deps.nowMs() })) ?? last;
    }
    if (last !== null) await feed.waitForPosition(last);
    return true;
  } catch (error) {
    if (errorCode(error) === 'version-conflict') return false;
    throw error;
  }
}

/** The streams that an interrupted erasure needs in order to resume are redacted last. */
const REDACTION_PHASES = ['other', 'identity', 'erasure'] as const;

function redactionPhase({ event }: Change): (typeof REDACTION_PHASES)[number] {
  const category = streamCategory(event.stream);
  if (category === 'erasure') return 'erasure';
  return IDENTITY_SOURCES.has(category) ? 'identity' : 'other';
}

/** Each call makes every process rebuild its read models, so there are as few as an interruption allows. */
function splitIntoCalls(changes: readonly Change[]): Change[][] {
  if (changes.length <= ATOMIC_MAX.events && estimateBytes(changes) <= ATOMIC_MAX.bytes)
    return [[...changes]];
  return REDACTION_PHASES.flatMap((phase) => {
    // A stream is renamed in one call.
    const units = Map.groupBy(
      changes.filter((change) => redactionPhase(change) === phase),
      ({ event, content }) => (content.stream === event.stream ? event.position : event.stream),
    );
    const calls: Change[][] = [];
    let bytes = Number.POSITIVE_INFINITY;
    for (const unit of units.values()) {
      if (bytes > CALL_BYTES_MAX) {
        calls.push([]);
        bytes = 0;
      }
      bytes += estimateBytes(unit);
      for (const change of unit) calls.at(-1)!.push(change);
    }
    return calls;
  });
}

/**
 * A PDF password is sealed to its stream's name. It belongs to its recipient, and must outlive the sender's erasure. So must
 * the name of its mailbox, or the recipient's own erasure could not delete the messages there.
 */
async function withMovedPassword(
  { keys }: LogPorts,
  { event, content }: Change,
  subject: DataSubject,
): Promise<RedactedContent> {
  if (event.kind !== PDF_PASSWORD_EVENT || content.stream === event.stream) return content;
  const { recipient, number = 0 } = parseCanonicalJson(event.payload) as {
    recipient: string;
    number?: number;
  };
  if (subject.hasAddressIn(recipient)) return content;
  const version = number >= OFFLINE_NUMBER_MIN ? number : event.version;
  try {
    const secret = toRecordedSecret(
      await keys.movePdfPassword({ stream: event.stream, version, to: content.stream }),
    );
    const mailbox = await keys.pdfMailboxName({ stream: event.stream, version });
    return {
      ...content,
      payload: canonicalJson({ ...(parseCanonicalJson(content.payload) as object), secret, mailbox }),
    };
  } catch (error) {
    // The recipient has been erased too.
    if (errorCode(error) === 'no-such-key' || errorCode(error) === 'malformed') return content;
    throw error;
  }
}
