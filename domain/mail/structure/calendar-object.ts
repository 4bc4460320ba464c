/** Reads the method and the embedded files of an iCalendar part (RFC 5545), for rules. */
import type { Octets } from '#domain/formats/mime/octets.ts';
import { concatChunks, latin1Text } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';

/** Read in memory. A recurring meeting with hundreds of attendees and exceptions takes a fraction of this. */
const CALENDAR_BYTES_MAX = 4 * 1024 * 1024;

export const isCalendarPart = ({ contentType }: MimeEntity): boolean =>
  contentType.value === 'text/calendar' || contentType.value === 'application/ics';

/** The unfolded content lines, without empty ones; null if the part is too large to inspect. */
export function readCalendarLines(octets: Octets, entity: MimeEntity): string[] | null {
  if (entity.end - entity.bodyStart > CALENDAR_BYTES_MAX) return null;
  return latin1Text(concatChunks(decodedBody(octets, entity)))
    .replace(/^\xef\xbb\xbf/, '')
    .replace(/\r?\n[ \t]/g, '')
    .split(/[\r\n]+/)
    .map((line) => line.trimEnd())
    .filter((line) => line !== '');
}

/** A link, a reference to another part of the message, or the name of an alarm sound. */
const REFERENCE = /^(?:(?:https?|ftp|cid):\S+|\w{1,30})$/i;

/** RFC 5545 §3.8.1.1, RFC 7986 §5.10 */
export function embedsFile(line: string): boolean {
  const colon = line.replace(/"[^"]*"/g, (quoted) => ' '.repeat(quoted.length)).indexOf(':');
  const head = line.slice(0, Math.max(colon, 0));
  const value = line.slice(colon + 1);
  if (/;(?:ENCODING="?B|VALUE="?BINARY)/i.test(head) || /^data:[\w.+-]*[/;,]/i.test(value)) return true;
  return /^ATTACH(?:;|$)/i.test(head) && !REFERENCE.test(value);
}

const MEETING_COMPONENT = /^BEGIN:(?:VEVENT|VALARM|VTIMEZONE|STANDARD|DAYLIGHT|VLOCATION)$/i;

/** The iTIP method (RFC 5546 §1.4) in upper case; null unless the lines are one calendar with nothing but events in it. */
export function parseEventMethod(lines: readonly string[]): string | null {
  const isSingleCalendar =
    /^BEGIN:VCALENDAR$/i.test(lines[0] ?? '') && /^END:VCALENDAR$/i.test(lines.at(-1) ?? '');
  const inner = lines.slice(1, -1);
  const isUnexpected = (line: string): boolean =>
    /^END:VCALENDAR$/i.test(line) || (/^BEGIN:/i.test(line) && !MEETING_COMPONENT.test(line));
  const [method, ...others] = inner.filter((line) => /^METHOD:/i.test(line));
  if (!isSingleCalendar || method === undefined || others.length > 0 || inner.some(isUnexpected)) return null;
  return method.slice('METHOD:'.length).toUpperCase();
}
