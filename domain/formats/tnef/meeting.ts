/**
 * Converts a meeting request, reply or cancellation to iCalendar ([MS-OXCICAL], RFC 5545, RFC 5546).
 *
 * Only single meetings are converted; recurring ones are left to Outlook.
 */
import { Buffer } from 'node:buffer';
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import { namedPropertyKey } from './mapi-properties.ts';
import type { OutlookMessage } from './outlook-message.ts';

/** The addresses from the message header. */
export interface MailParticipants {
  readonly author: string;
  readonly to: readonly string[];
  readonly cc: readonly string[];
}

/** The second name in each pattern is from Microsoft Schedule+, which `winmail.dat` still uses ([MS-OXTNEF] §2.1.3.2.5). */
const KINDS = [
  {
    classPattern: /^IPM\.(?:Schedule\.Meeting\.Request|Microsoft Schedule\.MtgReq)/i,
    method: 'REQUEST',
    participationStatus: 'NEEDS-ACTION',
  },
  {
    classPattern: /^IPM\.(?:Schedule\.Meeting\.Cancell?ed|Microsoft Schedule\.MtgCncl)/i,
    method: 'CANCEL',
    participationStatus: 'NEEDS-ACTION',
  },
  {
    classPattern: /^IPM\.(?:Schedule\.Meeting\.Resp\.Pos|Microsoft Schedule\.MtgRespP)/i,
    method: 'REPLY',
    participationStatus: 'ACCEPTED',
  },
  {
    classPattern: /^IPM\.(?:Schedule\.Meeting\.Resp\.Neg|Microsoft Schedule\.MtgRespN)/i,
    method: 'REPLY',
    participationStatus: 'DECLINED',
  },
  {
    classPattern: /^IPM\.(?:Schedule\.Meeting\.Resp\.Tent|Microsoft Schedule\.MtgRespA)/i,
    method: 'REPLY',
    participationStatus: 'TENTATIVE',
  },
];

/** PSETID_Appointment and PSETID_Meeting, as stored. */
const APPOINTMENT = '0220060000000000c000000000000046';
const MEETING = '90dad86e0b451b1098da00aa003f1305';
/** [MS-OXPROPS] */
const PROPERTY = {
  submitted: 0x0039,
  sequence: namedPropertyKey(APPOINTMENT, 0x8201),
  location: namedPropertyKey(APPOINTMENT, 0x8208),
  start: namedPropertyKey(APPOINTMENT, 0x820d),
  end: namedPropertyKey(APPOINTMENT, 0x820e),
  isAllDay: namedPropertyKey(APPOINTMENT, 0x8215),
  isSeries: namedPropertyKey(APPOINTMENT, 0x8223),
  isCounterProposal: namedPropertyKey(APPOINTMENT, 0x8257),
  isException: namedPropertyKey(MEETING, 0x000a),
  id: namedPropertyKey(MEETING, 0x0003),
  cleanId: namedPropertyKey(MEETING, 0x0023),
} as const;

/** The full text is in the message body anyway. */
const DESCRIPTION_CHARS_MAX = 20_000;
/** RFC 5545 §3.1 allows 75. */
const LINE_OCTETS_MAX = 73;

export interface Meeting {
  readonly method: string;
  readonly text: string;
}

export const isMeeting = ({ messageClass }: OutlookMessage): boolean =>
  KINDS.some(({ classPattern }) => classPattern.test(messageClass));

export const isCounterProposal = ({ properties }: OutlookMessage): boolean =>
  properties.isTrue(PROPERTY.isCounterProposal);

/** The meeting's UID, escaped as iCalendar text. Null if the message is not about a meeting. */
export function getMeetingUid({ properties }: Pick<OutlookMessage, 'properties'>): string | null {
  const uid = parseUid(properties.octets(PROPERTY.cleanId) ?? properties.octets(PROPERTY.id));
  return uid === null ? null : escapeText(uid);
}

/** Null if data that iCalendar requires is missing. */
export function toMeeting(
  { messageClass, subject, text, properties }: OutlookMessage,
  participants: MailParticipants,
): Meeting | null {
  const kind = KINDS.find(({ classPattern }) => classPattern.test(messageClass));
  const start = properties.timeMs(PROPERTY.start);
  const end = properties.timeMs(PROPERTY.end);
  const id = getMeetingUid({ properties });
  if (!kind || start === null || end === null || id === null || participants.author === '') return null;
  if (properties.isTrue(PROPERTY.isSeries) || properties.isTrue(PROPERTY.isException)) return null;
  const { method } = kind;
  const organizer = method === 'REPLY' ? participants.to[0] : participants.author;
  if (organizer === undefined) return null;
  const location = properties.text(PROPERTY.location);
  const lines = [
    'BEGIN:VCALENDAR',
    'PRODID:-//Sealgate//winmail.dat//EN',
    'VERSION:2.0',
    `METHOD:${method}`,
    'BEGIN:VEVENT',
    `UID:${id}`,
    `DTSTAMP:${formatUtc(properties.timeMs(PROPERTY.submitted) ?? start)}`,
    `DTSTART:${formatUtc(start)}`,
    `DTEND:${formatUtc(end)}`,
    `SEQUENCE:${Math.max(0, properties.number(PROPERTY.sequence) ?? 0)}`,
    `SUMMARY:${escapeText(subject)}`,
    ...(location === '' ? [] : [`LOCATION:${escapeText(location)}`]),
    ...(text.trim() === '' ? [] : [`DESCRIPTION:${escapeText(text.slice(0, DESCRIPTION_CHARS_MAX))}`]),
    `ORGANIZER:mailto:${organizer}`,
    ...formatAttendees(kind, participants),
    ...(method === 'CANCEL' ? ['STATUS:CANCELLED'] : []),
    ...(properties.isTrue(PROPERTY.isAllDay) ? ['X-MICROSOFT-CDO-ALLDAYEVENT:TRUE'] : []),
    'END:VEVENT',
    'END:VCALENDAR',
  ];
  return { method, text: lines.map((line) => `${foldLine(sanitizeLine(line))}\r\n`).join('') };
}

/** A reply names only its author. */
function formatAttendees(
  { method, participationStatus }: (typeof KINDS)[number],
  { author, to, cc }: MailParticipants,
): string[] {
  const rsvp = method === 'REQUEST' ? ';RSVP=TRUE' : '';
  const format = (address: string, role: string): string =>
    `ATTENDEE;ROLE=${role};PARTSTAT=${participationStatus}${rsvp}:mailto:${address}`;
  if (method === 'REPLY') return [format(author, 'REQ-PARTICIPANT')];
  return [
    ...to.map((address) => format(address, 'REQ-PARTICIPANT')),
    ...cc.map((address) => format(address, 'OPT-PARTICIPANT')),
  ];
}

/** `20261102T090000Z` */
const formatUtc = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '');

/** RFC 5545 §3.3.11 */
const escapeText = (text: string): string => text.replace(/[\\;,]/g, '\\$&').replace(/\r?\n/g, '\\n');

/** Never folds within a character. */
function foldLine(line: string): string {
  let out = '';
  let size = 0;
  for (const character of line) {
    const bytes = Buffer.byteLength(character, 'utf8');
    if (size + bytes > LINE_OCTETS_MAX) {
      out += '\r\n ';
      size = 1;
    }
    out += character;
    size += bytes;
  }
  return out;
}

const FOREIGN_ID = 'vCal-Uid\x01\0\0\0';
const HEAD_BYTES = 40;
const INSTANCE_DATE_START = 16;
const INSTANCE_DATE_END = 20;

/** [MS-OXCICAL] §2.1.3.1.1.20.26: a UID from another program is embedded as text. Otherwise the instance date is zeroed. */
function parseUid(octets: Buffer | null): string | null {
  if (octets === null || octets.length < HEAD_BYTES) return null;
  const data = octets.toString('latin1', HEAD_BYTES);
  if (data.startsWith(FOREIGN_ID)) return data.slice(FOREIGN_ID.length).replace(/\0.*$/s, '') || null;
  const bare = Buffer.from(octets).fill(0, INSTANCE_DATE_START, INSTANCE_DATE_END);
  return bare.toString('hex').toUpperCase();
}
