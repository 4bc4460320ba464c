/**
 * The keys that tie a message to its conversation, read from the fields that mail clients write. A key is a Message-ID in
 * angle brackets, `index:` with the root of Outlook's Thread-Index, `topic:` with a subject, `ticket:` with the number in a
 * ticket tag, if there is one, and a topic, or `meeting:` with a UID. Pure.
 */
import { Buffer } from 'node:buffer';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { decodeEncodedWords, decodeLeniently } from '#domain/formats/mime/encoded-word.ts';
import { fieldsNamed, firstValue, type Header } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { decodeSubjectLeniently } from '#domain/formats/mime/subject.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { readMeetingUids } from '#domain/formats/tnef/unpack-winmail.ts';
import { findRecalledTopic } from '#domain/partners/webmail/outlook-recall.ts';
import { readAttachedHeader } from './attached-header.ts';
import { hasEncryptedTag } from './status/subject-tags.ts';
import { isCalendarPart, parseEventMethod, readCalendarLines } from './structure/calendar-object.ts';
import { readRequestText } from './structure/request-text.ts';
import { isDistinctive, splitText, toWords } from './subject-phrases.ts';
import { hasOutlookPrefix, hasUsualPrefix, stripReplyPrefixes } from './subject-prefixes.ts';
import { findTicketNumbers, toTicketDigits } from './ticket-number.ts';
import { readSubject, stripTags, TAGS, TOPIC_CHARS_MAX, untaggedSubject } from './untagged-subject.ts';

const REFERENCE_FIELDS = [
  'in-reply-to',
  'references',
  'x-forwarded-message-id',
  'x-ms-exchange-parent-message-id',
];
/** Placeholders that programs write for a missing ID. They would link unrelated messages. */
const PLACEHOLDER_ID = /^<(?:null|nil|none|undefined|false|0)?>$/i;
/** A longer list keeps its first and latest IDs, as when a client trims it. */
const IDS_MAX = 200;
/** MS-OXOMSG §2.2.1.3. Each reply or forward appends five bytes. */
const INDEX_ROOT_BYTES = 22;
/** As in `Fwd: Results - please advise`. */
const NOTE_START = / [-–—] | \(/g;
const NOTES_MAX = 5;
const TAGGED_NUMBERS_MAX = 5;

/** Google Calendar appends the date to the UID when it splits a series. */
const SERIES_SUFFIX = /_R\d{8}(?:T\d{6}Z?)?(?=@|$)/;
/** Other calendars name the first part of a split series in RELATED-TO. */
const UID_LINE = /^(?:UID|RELATED-TO)(?:;[^:]*)?:\s*(.+)/is;
/** The longest text that a ticket system or an automatic reply is expected to put before the original subject. */
const LEADING_WORDS_MAX = 8;
/** The ticket number of a message that has no ticket tag. */
const NO_NUMBER = '';
/** In a long subject, a topic is searched for only if it has at most this many words and symbols, or at most this many on each side. */
const TOPIC_TOKENS_MAX = 24;
const PARENTHESISED = /\(([^()]+)\)/g;

/** Stands for an attached message that could not be read, and so may belong to a protected conversation. */
export const UNREADABLE_MESSAGE_KEY = 'unread:';

/**
 * Added to the keys of a forward or a meeting response that Thunderbird wrote. Both quote the original but drop its References,
 * including the entry that the gateway added.
 */
export const BARE_FORWARD_KEY = 'forward:';

/** Stands for the gateway's tag `[encrypted]`, which a subject keeps when it is edited or passes through a ticket system. */
export const TAG_KEY = 'tag:';

/**
 * The key of a message that was only presumed to belong to a protected conversation. It applies only to a later
 * message that refers to nothing else, because that one cannot be checked against the start of the thread.
 */
export const toFallbackKey = (id: string): string => `presumed:${id}`;

/** The key of a message for replies to its notifications and invitations, whose Message-IDs contain its spool id. */
export const toNoticeKey = (spoolId: string): string => `notice:${spoolId}`;

/** The keys under which later messages will refer to this one. */
export function ownThreadKeys(header: Header): string[] {
  // A client that trims References keeps the first entry.
  const ids = [
    ...readMessageIds(header, 'message-id').slice(0, 1),
    ...readMessageIds(header, 'references').slice(0, 1),
  ];
  const index = readThreadIndex(header);
  // Some clients write no references, and Exchange gives a message without an index one that the gateway never sees.
  const topic = topicKey(untaggedSubject(header));
  const numbers = readTaggedNumbers(header);
  const tickets = (numbers.length > 0 ? numbers : [NO_NUMBER]).map((number) => ticketKey(number, topic));
  return [...ids, ...(index ? [indexKey(index)] : []), topic, ...tickets];
}

/** The keys of the messages that this one replies to, forwards or has attached. */
export function referencedKeys(octets: Octets, root: MimeEntity): string[] {
  const keys = parentKeys(root.header);
  // A Thunderbird forward names only its parent, which may be a colleague's forward that never passed the gateway.
  if (readMessageIds(root.header, 'x-forwarded-message-id').length > 0)
    keys.push(BARE_FORWARD_KEY, ...parentTopicKeys(root.header));
  const calendars = readCalendars(octets, root);
  if (keys.length === 0 && calendars.some(isQuotingResponse)) keys.push(BARE_FORWARD_KEY);
  keys.push(...uidKeys(calendars, readMeetingUids(octets, root)));
  for (const entity of walkEntities(root)) {
    const attached = readAttachedHeader(octets, entity);
    if (!attached) continue;
    keys.push(...messageIdKeys(attached), ...parentKeys(attached));
    // A copy from Sent Items may lack the Message-ID that the mail server assigned.
    const index = readThreadIndex(attached);
    if (index) keys.push(indexKey(index));
  }
  return [...new Set(keys)];
}

/** Responses, updates and cancellations repeat a meeting's text, and may refer to it only by its UID (RFC 5546 §2.1.5). */
export const meetingKeys = (octets: Octets, root: MimeEntity): string[] =>
  uidKeys(readCalendars(octets, root), readMeetingUids(octets, root));

/** The lines of each calendar in the message. */
const readCalendars = (octets: Octets, root: MimeEntity): string[][] =>
  [...walkEntities(root)]
    .filter((entity) => isCalendarPart(entity) || /\.ics$/i.test(getFileName(entity)))
    .map((entity) => readCalendarLines(octets, entity) ?? []);

function uidKeys(calendars: readonly string[][], winmailUids: readonly string[]): string[] {
  const calendarUids = calendars.flat().flatMap((line) => UID_LINE.exec(line)?.[1] ?? []);
  const uids = [...winmailUids, ...calendarUids].map((uid) =>
    uid.slice(0, TOPIC_CHARS_MAX).replace(SERIES_SUFFIX, ''),
  );
  return [...new Set(uids)].slice(0, IDS_MAX).map((uid) => `meeting:${uid}`);
}

const isQuotingResponse = (lines: readonly string[]): boolean =>
  ['REPLY', 'COUNTER'].includes(parseEventMethod(lines) ?? '') &&
  lines.some((line) => /^DESCRIPTION[;:]/i.test(line));

/** Outlook's recall names the original only by its subject, however short that is. */
export function recalledKeys(octets: Octets, root: MimeEntity): string[] {
  const subject = decodeSubjectLeniently(root.header);
  const topic = findRecalledTopic(root.header, subject, () => readRequestText(octets, root));
  return topic === null ? [] : toTopicKeys([stripTags(topic), untaggedSubject(root.header, 'thread-topic')]);
}

export const tagKeys = (header: Header): string[] =>
  hasEncryptedTag(decodeSubjectLeniently(header)) ? [TAG_KEY] : [];

/** Stricter than the search for a parent, which may take `HR:` for a prefix because a wrong guess only adds protection. */
export const isReplyOrForward = (header: Header): boolean =>
  REFERENCE_FIELDS.some((name) => readMessageIds(header, name).length > 0) ||
  (readThreadIndex(header)?.length ?? 0) > INDEX_ROOT_BYTES ||
  hasUsualPrefix(untaggedSubject(header)) ||
  (isGenerated(header) && hasTicketNumber(header));

export const messageIdKeys = (header: Header): string[] => readMessageIds(header, 'message-id');

/** A ticket system may quote a request under its subject, without a prefix, and name only its own IDs. */
const parentKeys = (header: Header): string[] => [...replyKeys(header), ...parentTicketKeys(header)];

function replyKeys(header: Header): string[] {
  const ids = REFERENCE_FIELDS.flatMap((name) => readMessageIds(header, name));
  const index = readThreadIndex(header);
  if (ids.length > 0) return index ? [...ids, indexKey(index)] : ids;
  const subject = untaggedSubject(header);
  const embedded = isAutomaticReply(header) && !hasTicketNumber(header) ? embeddedTopicKeys(header) : [];
  if (!index) return hasUsualPrefix(subject) ? [...parentTopicKeys(header), ...embedded] : embedded;
  const isReply = index.length > INDEX_ROOT_BYTES || hasOutlookPrefix(subject) || isAutomaticReply(header);
  if (!isReply) return [];
  const hasTopic = firstValue(header, 'thread-topic') !== null;
  const threadTopic = hasTopic ? [topicKey(untaggedSubject(header, 'thread-topic'))] : [];
  return [indexKey(index), ...parentTopicKeys(header), ...embedded, ...threadTopic];
}

const isAutomaticReply = (header: Header): boolean =>
  /^auto-replied\b/i.test(firstValue(header, 'auto-submitted') ?? '');

const isGenerated = (header: Header): boolean => /^auto-/i.test(firstValue(header, 'auto-submitted') ?? '');

const readTicketNumbers = (header: Header): string[] =>
  findTicketNumbers(readSubject(header), { isGenerated: isGenerated(header) });

const hasTicketNumber = (header: Header): boolean => readTicketNumbers(header).length > 0;

const readTaggedNumbers = (header: Header): string[] =>
  (readSubject(header).match(TAGS) ?? [])
    .flatMap((tag) => findTicketNumbers(tag, { isGenerated: false }))
    .slice(0, TAGGED_NUMBERS_MAX);

/** A ticket system uses one subject for many tickets, which the topic alone would tie together. */
const ticketKey = (number: string, topic: string): string => `ticket:${toTicketDigits(number)} ${topic}`;

/** The keys of the same ticket, and of a request that had no ticket tag yet. */
function parentTicketKeys(header: Header): string[] {
  if (!hasTicketNumber(header)) return [];
  const topics = embeddedTopicKeys(header);
  const numbers = [NO_NUMBER, ...readTicketNumbers(header), ...readTaggedNumbers(header)];
  return numbers.flatMap((number) => topics.map((topic) => ticketKey(number, topic)));
}

export const readMessageIds = (header: Header, name: string): string[] =>
  parseMessageIds(fieldsNamed(header, name).map(({ value }) => value));

/** Also accepts IDs that are folded, encoded, escaped as in HTML or missing a bracket. */
export function parseMessageIds(values: readonly string[]): string[] {
  const ids = values.flatMap((value) => {
    const text = decodeEncodedWords(value).replaceAll('&lt;', '<').replaceAll('&gt;', '>');
    return text.match(/<[^<>]+>|(?<![^\s,;<>])[^\s,;<>@]+@[^\s,;<>]+/g) ?? text.match(/^[^\s<>]+$/) ?? [];
  });
  if (ids.length > IDS_MAX) ids.splice(1, ids.length - IDS_MAX);
  return ids.map((id) => `<${id.replace(/[\s<>]/g, '')}>`).filter((id) => !PLACEHOLDER_ID.test(id));
}

function readThreadIndex(header: Header): Buffer | null {
  const value = firstValue(header, 'thread-index');
  if (value === null) return null;
  const index = Buffer.from(decodeEncodedWords(value), 'base64');
  return index.length >= INDEX_ROOT_BYTES ? index : null;
}

export const indexKey = (index: Buffer): string => `index:${index.toString('hex', 0, INDEX_ROOT_BYTES)}`;

const topicKey = (subject: string): string => `topic:${stripReplyPrefixes(subject).replace(/\s/g, '')}`;

const toTopicKeys = (parts: readonly string[]): string[] =>
  parts.map(topicKey).filter((key) => key !== topicKey(''));

/** The keys of the subject, with and without a note that the sender may have appended. */
function parentTopicKeys(header: Header): string[] {
  const subject = untaggedSubject(header);
  const starts = [...subject.matchAll(NOTE_START)].slice(-NOTES_MAX);
  return [topicKey(subject), ...toTopicKeys(starts.map(({ index }) => subject.slice(0, index)))];
}

/**
 * The keys of `parentTopicKeys`, and those of the subject without the words that a program adds, as in `Out of office:
 * Results` and `Thanks for your inquiry (Results)`.
 */
function embeddedTopicKeys(header: Header): string[] {
  const subject = untaggedSubject(header);
  const withoutNumbers = readTicketNumbers(header).reduce(
    (text, number) => text.replace(number, ''),
    subject,
  );
  const words = subject.trim().split(/\s+/);
  const endings = words.slice(0, LEADING_WORDS_MAX).map((_, index) => words.slice(index + 1).join(' '));
  const parenthesised = [...subject.matchAll(PARENTHESISED)].slice(0, NOTES_MAX).map(([, text = '']) => text);
  return [
    ...new Set([...parentTopicKeys(header), ...toTopicKeys([withoutNumbers, ...endings, ...parenthesised])]),
  ];
}

export const isTopicKey = (key: string): boolean => key.startsWith('topic:');

/** Whether the key is made from a subject, which unrelated messages may share. */
export const isSubjectKey = (key: string): boolean => isTopicKey(key) || key.startsWith('ticket:');

/** The keys of the distinctive topics that these subjects contain. */
export function containedTopicKeys(subjects: readonly string[]): string[] {
  const texts = subjects
    .flatMap((subject) => [subject.slice(0, TOPIC_CHARS_MAX), stripTags(subject)])
    .flatMap((text) => [text, text.normalize('NFC'), text.normalize('NFD')]);
  return [...new Set([...new Set(texts)].flatMap(listDistinctiveRuns))].map((run) => `topic:${run}`);
}

function listDistinctiveRuns(text: string): string[] {
  const tokens = splitText(text);
  const letterCounts = tokens.map((token) => toWords(token).join('').length);
  const runs: string[] = [];
  for (let start = 0; start < tokens.length; start += 1) {
    const limit =
      start < TOPIC_TOKENS_MAX ? tokens.length : Math.min(tokens.length, start + TOPIC_TOKENS_MAX);
    let run = '';
    let letters = 0;
    let words = 0;
    for (let end = start; end < limit; end += 1) {
      run += tokens[end];
      letters += letterCounts[end]!;
      if (letterCounts[end]! > 0) words += 1;
      const isWithinLimit = end - start < TOPIC_TOKENS_MAX || tokens.length - end <= TOPIC_TOKENS_MAX;
      if (isWithinLimit && isDistinctive(letters, words)) runs.push(run);
    }
  }
  return runs;
}

/** Every subject that the message shows: in its own header, and in those of attached or returned messages. */
export function listSubjects(octets: Octets, root: MimeEntity): string[] {
  const attached = [...walkEntities(root)].flatMap((entity) => readAttachedHeader(octets, entity) ?? []);
  const subjects = [root.header, ...attached]
    .flatMap((header) => [...fieldsNamed(header, 'subject'), ...fieldsNamed(header, 'thread-topic')])
    .map(({ value }) => decodeEncodedWords(value, decodeLeniently));
  return [...new Set(subjects)];
}

/**
 * An identifier shared by all parts into which a mail server splits one message. It includes the subject, because some programs
 * use one Message-ID for all their mail.
 */
export const identifyMessage = (header: Header, spoolId: string): string =>
  `${messageIdKeys(header)[0] ?? spoolId} ${readSubject(header)}`;

/** The key of the message with this decoded subject. */
export const subjectTopicKey = (subject: string): string => topicKey(stripTags(subject));
