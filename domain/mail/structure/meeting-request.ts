/** Whether a whole message is a meeting request, a reply to one or a cancellation (RFC 6047), and nothing else. Pure. */
import { getDisposition, getFileName } from '#domain/formats/mime/attachment.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { collectAttachmentFacts } from './attachment-facts.ts';
import { embedsFile, isCalendarPart, parseEventMethod, readCalendarLines } from './calendar-object.ts';

const METHODS: ReadonlySet<string> = new Set(['REQUEST', 'REPLY', 'CANCEL']);

interface CalendarPart {
  readonly entity: MimeEntity;
  /** Clients show it as a file, not as the message. */
  readonly isFile: boolean;
}

export function isMeetingRequest(octets: Octets, root: MimeEntity): boolean {
  const parts = findCalendarParts(root, null);
  const request = parts.find(({ isFile }) => !isFile)?.entity;
  const lines = request && readCalendarLines(octets, request);
  if (!request || !lines || lines.some(embedsFile)) return false;
  const method = parseEventMethod(lines) ?? '';
  const label = request.contentType.parameters.get('method')?.toUpperCase() ?? method;
  if (!METHODS.has(method) || label !== method) return false;
  // Google Calendar and Thunderbird attach the same request a second time, as invite.ics.
  const text = lines.join('\n');
  const copies = new Set(parts.map(({ entity }) => entity));
  return (
    [...copies].every((part) => part === request || readCalendarLines(octets, part)?.join('\n') === text) &&
    collectAttachmentFacts(octets, root, copies).length === 0
  );
}

/** True for any calendar message, whatever its method and attachments. Exchange marks those it packs into winmail.dat. */
export const hasCalendar = (root: MimeEntity): boolean =>
  findCalendarParts(root, null).length > 0 ||
  firstValue(root.header, 'x-ms-exchange-meetingforward-message') !== null ||
  /calendarmessage/i.test(firstValue(root.header, 'content-class') ?? '');

/** Ignores the calendar parts of attached messages. */
function findCalendarParts(entity: MimeEntity, parent: MimeEntity | null): CalendarPart[] {
  if (entity.contentType.value.startsWith('multipart/'))
    return entity.children.flatMap((child) => findCalendarParts(child, entity));
  if (!isCalendarPart(entity)) return [];
  const isBody = parent === null || /^multipart\/(?:alternative|signed)$/.test(parent.contentType.value);
  const isNamed = getFileName(entity) !== '' || getDisposition(entity) === 'attachment';
  return [{ entity, isFile: entity.contentType.value !== 'text/calendar' || (isNamed && !isBody) }];
}
