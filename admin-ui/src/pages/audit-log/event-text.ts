/** Formats events for display: who acted, and what happened to which item. */
import type { TFunction } from 'i18next';
import type { AuditRow } from '#ui/api/types.ts';

const LONG_ID = /\b([0-9a-f]{8})(?:[0-9a-f]{24,}|(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\b/gi;
/** Streams that exist once, or whose ID means nothing to a reader. */
const UNNAMED_STREAM =
  /^(?:[^/]*$|policy\/[^/]*$|[^/]*\/policy$|(?:operator-session|api-request|pdf-address)\/)/;
/** What precedes the item's ID in a stream's name. */
const STREAM_PREFIX = /^(?:policy\/rule-book\/|mail\/to-|[^/]*\/)/;

/** Cuts fingerprints and random IDs to their first eight digits. */
export const shortenIds = (text: string): string => text.replace(LONG_ID, '$1…');

export function actorName(t: TFunction, actor: string): string {
  if (actor === 'cli' || actor === 'system') return t(`log.by.${actor}`);
  const [, id, creator = ''] = /^token\/(\S+) of (.+)$/.exec(actor) ?? [];
  if (id) return t('log.by.token', { id, maker: actorName(t, creator) });
  const [, kind = '', name = actor] = /^(operator|node|host|partner|sender)\/(.+)$/.exec(actor) ?? [];
  return kind === '' || kind === 'operator' ? name : t(`log.by.${kind}`, { name });
}

export function eventTitle(t: TFunction, { kind, payload }: AuditRow): string {
  // Without a rule to skip, the message is only processed again, and may well return to quarantine.
  if (kind === 'HeldMailReleased' && /"pastRule":\s*null/.test(payload)) return t('held.reprocessed');
  const answer = kind === 'QuestionAnswered' && /"answer":\s*"(send|discard|expired)"/.exec(payload)?.[1];
  return answer ? t(`log.answered.${answer}`) : t(`event.${kind}`, kind);
}

/** The item that the event concerns, or an empty string if the event's title says it all. */
export function eventSubject({ name, stream }: AuditRow): string {
  if (name !== '' || UNNAMED_STREAM.test(stream)) return shortenIds(name);
  return shortenIds(stream.replace(STREAM_PREFIX, ''));
}
