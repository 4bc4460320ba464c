/** Searches the whole event log for one data subject, and redacts the events that mention them. */

import { setImmediate as yieldToOthers } from 'node:timers/promises';
import type { RedactedContent, StoredEvent } from '#consensus/event-log.ts';
import { settingsStream } from '#domain/admin/setup/settings-record.ts';
import { canonicalJson, parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import { OFFLINE_NUMBER_MIN, PDF_PASSWORD_EVENT } from '#domain/partners/pdf/pdf-pair.ts';
import { toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { flattenConditions } from '#domain/policy/conditions/condition.ts';
import { attributeName } from '#domain/users/attribute-names.ts';
import { DataSubject } from '#domain/users/erasure/data-subject.ts';
import type { RemainingData, RemainingKind } from '#domain/users/erasure/erasure.ts';
import type { Pseudonym } from '#domain/users/erasure/pseudonym.ts';
import { isPersonalDataStream, streamCategory } from '#domain/users/erasure/redact-record.ts';
import { type CommandMeta, errorCode } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { hasOwnData, type PersonalData } from './find-personal-data.ts';
import type { SubjectIdentity } from './identify.ts';
import type { LogPorts } from './log-ports.ts';
import { redactContent, type SearchContext } from './redact-event.ts';
import { type Change, findOversizedStream, type OversizedStream, splitIntoCalls } from './redaction-calls.ts';
import { settingStillMentions, settingsFileMentions } from './setting-mentions.ts';

const PAGE_EVENTS = 500;
const TIME_SLICE_MS = 15;
/** The ledger does not redact these. */
const IMMUTABLE_STREAMS = new Set(['redactions', 'cluster', 'log-format']);

export interface Redaction {
  readonly subject: DataSubject;
  readonly changes: readonly Change[];
  /** What the log must keep. */
  readonly remains: readonly RemainingData[];
  /** The identity's `otherAddresses`, plus subaddresses that have data of their own. */
  readonly otherAddresses: readonly string[];
  /** A stream that cannot be renamed. */
  readonly oversizedStream: OversizedStream | null;
}

interface SearchResult {
  readonly changes: Change[];
  /** For each setting's stream that has mentioned the data subject, whether its current value does. */
  readonly isStillMentioned: Map<string, boolean>;
  readonly hasNewerData: boolean;
}

/** Finds the events to redact, and the data that must stay. Changes nothing. */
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
    if (!isUnchanged(event, effectiveContent)) changes.push({ event, content: effectiveContent });
  }
  return { changes, isStillMentioned, hasNewerData };
}

const isUnchanged = (event: StoredEvent, content: RedactedContent): boolean =>
  (['stream', 'actor', 'reason', 'payload'] as const).every((field) => content[field] === event[field]);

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

export async function* readAllEvents({ ledger }: LogPorts): AsyncGenerator<StoredEvent> {
  for (let from = 1n; ;) {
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
