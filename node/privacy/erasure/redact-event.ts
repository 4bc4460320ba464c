/** Redacts one event for a data subject, and notes which keys and lists have to keep their data. */

import type { RedactedContent, StoredEvent } from '#consensus/event-log.ts';
import { canonicalJson } from '#domain/kernel/canonical-json.ts';
import type { DataSubject } from '#domain/users/erasure/data-subject.ts';
import { mapStrings, someString } from '#domain/users/erasure/mentions.ts';
import { type ImportedPart, redactList } from '#domain/users/erasure/redact-list.ts';
import {
  isPersonalDataStream,
  type Payload,
  redactRecord,
  streamCategory,
} from '#domain/users/erasure/redact-record.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { PersonalData } from './find-personal-data.ts';

/** Each stream of these categories is about one key, link, message or request. */
const SINGLE_TOPIC_CATEGORIES = new Set([
  'certificate',
  'openpgp',
  'key',
  'upload-link',
  'webmail-letter',
  'approval',
]);

export interface SearchContext {
  readonly models: ReadModels;
  readonly subject: DataSubject;
  readonly data: PersonalData;
  readonly testedAttributes: ReadonlySet<string>;
  /** The streams that have turned out to concern the data subject. */
  readonly subjectStreams: Set<string>;
  readonly keptKeys: Set<string>;
  readonly keptLists: Set<string>;
}

/** Null if the event cannot concern the data subject. An unchanged payload is the same object. */
export function redactContent(event: StoredEvent, search: SearchContext): RedactedContent | null {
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
  const isLivePrivateKey =
    category === 'key' && models.ownKeys.get(id) !== null && !data.erasable['private-key']?.includes(id);
  if (isLivePrivateKey) return payload;
  const isPublicKey = category === 'certificate' || category === 'openpgp';
  if (isPublicKey && isInPayload && (data.streamsToRevoke.has(stream) || staysInUse(category, id, search))) {
    search.keptKeys.add(stream);
    return payload;
  }
  const isOwn = isPublicKey ? isInPayload : search.subjectStreams.has(stream) || subject.hasAddressIn(stream);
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
