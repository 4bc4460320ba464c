/**
 * Replaces each `winmail.dat` ([MS-OXTNEF]) in a message with ordinary MIME parts. All other octets are preserved.
 *
 * Outlook sends its text twice, as a plain part and with formatting in `winmail.dat`; the two become alternatives of
 * one body. If some content cannot be expressed in MIME, `winmail.dat` is kept after the new parts. If it cannot be
 * read, it is left as it is. Signed or encrypted content is not unpacked.
 */
import { Buffer } from 'node:buffer';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { isWinmail } from '#domain/formats/mime/attachment.ts';
import {
  fieldsNamed,
  firstValue,
  type Header,
  HeaderFieldRefused,
  structuredField,
} from '#domain/formats/mime/header.ts';
import { joinOctets, type Octets, replayableOctets, sliceOctets } from '#domain/formats/mime/octets.ts';
import { messageFields } from '#domain/formats/mime/split-header.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { TnefError } from './byte-cursor.ts';
import { getMeetingUid, type MailParticipants } from './meeting.ts';
import { getVote, outlookOnlyFeatures, votingOptions } from './outlook-features.ts';
import type { OutlookMessage } from './outlook-message.ts';
import {
  alternativePart,
  mixedPart,
  type OutlookParts,
  type Part,
  type PartSettings,
  toMimeParts,
} from './outlook-parts.ts';
import { createTnefBudget, isTnef, readTnef, type TnefBudget } from './read-tnef.ts';
import { findTextBefore, hasSameText, isBlankText } from './same-text.ts';

/** The file is decoded in memory. This is twice the message size limit of most servers. */
const TNEF_OCTETS_MAX = 50_000_000;
/** A message normally has one; a chain of forwarded messages has a few more. */
const FILES_MAX = 50;

export interface UnpackSettings extends PartSettings {
  /** Also unpack signed content, for a reader that does not verify signatures. */
  readonly insideSignatures?: boolean;
}

/** Features of a message that only Outlook shows. */
export interface OutlookOnly {
  readonly votingOptions: readonly string[];
  readonly votes: readonly string[];
}

export interface UnpackResult {
  /** The whole message, or null if nothing changed. */
  readonly octets: Octets | null;
  /** What happened to each file, for the trace. */
  readonly notes: readonly string[];
  /** Set if a `winmail.dat` is kept alongside its unpacked parts. */
  readonly outlookOnly?: OutlookOnly;
  /** At least one file was not unpacked. */
  readonly hasUnreadable: boolean;
}

/** The Content-Description of a `winmail.dat` that is kept alongside its unpacked parts. */
const RETAINED_DESCRIPTION = 'Original Outlook message (unpacked)';

export const isRetainedWinmail = (entity: MimeEntity): boolean =>
  isWinmail(entity) && firstValue(entity.header, 'content-description') === RETAINED_DESCRIPTION;

/** Unpacking such a message again would duplicate its text and files. */
export function isAlreadyUnpacked(root: MimeEntity): boolean {
  const files = [...walkEntities(root)].filter(isWinmail);
  return files.length > 0 && files.every(isRetainedWinmail);
}

/** Whether Outlook could load something when it shows this `winmail.dat`. True when it cannot be read. */
export function containsRichText(octets: Octets, file: MimeEntity): boolean {
  const isRich = ({ html, unconverted, files }: OutlookMessage): boolean =>
    html !== null ||
    unconverted.length > 0 ||
    files.some((attached) => attached.kind === 'message' && isRich(attached.message));
  try {
    return isRich(readFile(octets, file, createTnefBudget()));
  } catch (error) {
    if (error instanceof TnefError) return true;
    throw error;
  }
}

/** Includes recurring meetings, which are not converted to iCalendar. */
export function readMeetingUids(octets: Octets, root: MimeEntity): string[] {
  const files = findTnefParts(root, { insideSignatures: true }).slice(0, FILES_MAX);
  const budget = createTnefBudget();
  return files.flatMap(({ file }) => {
    try {
      return getMeetingUid(readFile(octets, file, budget)) ?? [];
    } catch (error) {
      if (error instanceof TnefError) return [];
      throw error;
    }
  });
}

/** Null if the message has no `winmail.dat`. */
export function unpackWinmail(
  octets: Octets,
  root: MimeEntity,
  settings: UnpackSettings,
): UnpackResult | null {
  const tnefParts = findTnefParts(root, settings);
  if (tnefParts.length === 0) return null;
  const changes: Change[] = [];
  const notes: string[] = [];
  const retainedMessages: OutlookMessage[] = [];
  const budget = createTnefBudget();
  let hasUnreadable = false;
  for (const [i, tnefPart] of tnefParts.entries()) {
    const result = i < FILES_MAX ? unpackTnefPart(octets, tnefPart, settings, budget) : TOO_MANY_FILES;
    notes.push(result.note);
    changes.push(...result.changes);
    hasUnreadable ||= result.changes.length === 0;
    if (result.retained) retainedMessages.push(result.retained);
  }
  const outlookOnly = {
    votingOptions: retainedMessages.flatMap((message) => votingOptions(message) ?? []),
    votes: retainedMessages.map(getVote).filter((vote) => vote !== ''),
  };
  return {
    octets: changes.length === 0 ? null : applyChanges(octets, changes),
    notes: [...new Set(notes)],
    hasUnreadable,
    ...(retainedMessages.length > 0 && { outlookOnly }),
  };
}

const leftUnchanged = (reason: string): PartOutcome => ({
  changes: [],
  note: `winmail.dat was not unpacked: ${reason}`,
});

interface Change {
  readonly start: number;
  readonly end: number;
  readonly chunks: Part;
}

interface PartOutcome {
  readonly changes: readonly Change[];
  readonly note: string;
  /** The message in the file, if the file is kept alongside its parts. */
  readonly retained?: OutlookMessage;
}

const TOO_MANY_FILES = leftUnchanged(`the message has more than ${FILES_MAX} winmail.dat files`);

function applyChanges(octets: Octets, changes: readonly Change[]): Octets {
  const parts: Octets[] = [];
  let position = 0;
  for (const { start, end, chunks } of changes.toSorted((a, b) => a.start - b.start)) {
    parts.push(sliceOctets(octets, position, start), replayableOctets(chunks));
    position = end;
  }
  return joinOctets([...parts, sliceOctets(octets, position, octets.sizeBytes)]);
}

interface TnefPart {
  readonly file: MimeEntity;
  /** The file is covered by a signature that may still be verified. */
  readonly isSigned: boolean;
  /** Null if the file is the message's entire content. */
  readonly parent: MimeEntity | null;
  /** The enclosing message, which may itself be attached. */
  readonly enclosingMessage: MimeEntity;
}

function findTnefParts(
  root: MimeEntity,
  { insideSignatures }: Pick<UnpackSettings, 'insideSignatures'>,
): TnefPart[] {
  const tnefParts: TnefPart[] = [];
  const collect = (entity: MimeEntity, context: Omit<TnefPart, 'file'>): void => {
    const type = entity.contentType.value;
    if (type === 'multipart/encrypted') return;
    if (isWinmail(entity)) tnefParts.push({ file: entity, ...context });
    const isSigned = context.isSigned || (type === 'multipart/signed' && !insideSignatures);
    const isMessage = type.startsWith('message/');
    for (const child of entity.children)
      collect(child, {
        isSigned,
        parent: isMessage ? null : entity,
        enclosingMessage: isMessage ? child : context.enclosingMessage,
      });
  };
  collect(root, { isSigned: false, parent: null, enclosingMessage: root });
  return tnefParts;
}

function unpackTnefPart(
  octets: Octets,
  tnefPart: TnefPart,
  settings: PartSettings,
  budget: TnefBudget,
): PartOutcome {
  if (tnefPart.isSigned) return leftUnchanged('it is part of signed content');
  try {
    const message = readFile(octets, tnefPart.file, budget);
    return planReplacement(octets, tnefPart, message, settings);
  } catch (error) {
    // A name or address that cannot be written to a header also counts as a defect of the file.
    if (error instanceof TnefError) return leftUnchanged(error.message);
    if (error instanceof HeaderFieldRefused)
      return leftUnchanged('it contains a name or address that is not valid in a header field');
    throw error;
  }
}

function readFile(octets: Octets, file: MimeEntity, budget: TnefBudget): OutlookMessage {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for (const chunk of decodedBody(octets, file)) {
    sizeBytes += chunk.length;
    if (sizeBytes > TNEF_OCTETS_MAX)
      throw new TnefError(`it is larger than ${TNEF_OCTETS_MAX / 1_000_000} MB`);
    chunks.push(Uint8Array.from(chunk)); // Copied, because the source may reuse the chunk.
  }
  const tnef = Buffer.concat(chunks);
  if (!isTnef(tnef)) throw new TnefError('it is not in TNEF format');
  return readTnef(tnef, budget);
}

function planReplacement(
  octets: Octets,
  tnefPart: TnefPart,
  message: OutlookMessage,
  settings: PartSettings,
): PartOutcome {
  const { file, parent, enclosingMessage } = tnefPart;
  const participants = parseParticipants(enclosingMessage.header);
  const parts = toMimeParts(message, participants, settings);
  const text = findAccompanyingText(octets, tnefPart);
  if (parts.smime !== null) {
    const change =
      parent === null || isOnlyContent(tnefPart, text)
        ? replaceContent(enclosingMessage, parts.smime)
        : replacePart(parent, file, [parts.smime], settings);
    return { changes: [change], note: 'winmail.dat contained a signed or encrypted message' };
  }
  const isSameText = text !== null && hasSameText(octets, text.entity, message);
  const unconverted = new Set([...message.unconverted, ...outlookOnlyFeatures(message, participants)]);
  const staysAttached = unconverted.size > 0;
  const note = staysAttached
    ? `winmail.dat was unpacked, but remains attached because it contains ${[...unconverted].join(', ')}`
    : 'winmail.dat was unpacked';
  const result = { note, ...(staysAttached && { retained: message }) };
  const body = planBody(octets, { text, isSameText }, parts, settings);
  const newParts = [
    ...body.parts,
    ...parts.files,
    ...(staysAttached ? [retainedWinmailPart(octets, file)] : []),
  ];
  if (parent === null) {
    const content = mixedPart(newParts, settings);
    if (content === null) return leftUnchanged('it is empty');
    return { changes: [replaceContent(enclosingMessage, content)], ...result };
  }
  return { changes: [...body.changes, replacePart(parent, file, newParts, settings)], ...result };
}

/** The text part that precedes the file. */
interface AccompanyingText {
  readonly entity: MimeEntity;
  readonly isBlank: boolean;
}

function findAccompanyingText(octets: Octets, { file, parent }: TnefPart): AccompanyingText | null {
  const entity = parent?.contentType.value === 'multipart/mixed' ? findTextBefore(parent, file) : null;
  return entity && { entity, isBlank: isBlankText(octets, entity) };
}

/** Whether the file's parent is the message itself, and holds nothing else but a blank text. */
const isOnlyContent = (
  { file, parent, enclosingMessage }: TnefPart,
  text: AccompanyingText | null,
): boolean =>
  parent === enclosingMessage &&
  enclosingMessage.children.every((part) => part === file || (part === text?.entity && text.isBlank));

/** The body in the file either changes the accompanying text or becomes a new part. */
function planBody(
  octets: Octets,
  { text, isSameText }: { readonly text: AccompanyingText | null; readonly isSameText: boolean },
  { plain, html, calendar }: OutlookParts,
  settings: PartSettings,
): { changes: Change[]; parts: Part[] } {
  if (isSameText && text?.entity.contentType.value === 'text/plain' && (html ?? calendar) !== null) {
    const { start, end } = text.entity;
    const original: Part = () => octets.chunks(start, end);
    const chunks = alternativePart([original, html, calendar], settings)!;
    return { changes: [{ start, end, chunks }], parts: [] };
  }
  const body = alternativePart(isSameText ? [calendar] : [plain, html, calendar], settings);
  if (body === null) return { changes: [], parts: [] };
  if (!text?.isBlank) return { changes: [], parts: [body] };
  return { changes: [{ start: text.entity.start, end: text.entity.end, chunks: body }], parts: [] };
}

/** Only its content fields, because the file may be the whole message. */
function retainedWinmailPart(octets: Octets, file: MimeEntity): Part {
  const fields = file.header.fields.filter(({ key }) => /^content-(?!disposition$|description$)/.test(key));
  const header = Buffer.concat([
    ...fields.map(({ start, end }) => octets.slice(start, end)),
    structuredField('Content-Disposition', 'attachment; filename="winmail.dat"'),
    structuredField('Content-Description', RETAINED_DESCRIPTION),
    asciiBytes('\r\n'),
  ]);
  return function* () {
    yield header;
    yield* octets.chunks(file.bodyStart, file.end);
  };
}

/** Replaces the content of a message and keeps its header. */
function replaceContent(message: MimeEntity, content: Part): Change {
  const chunks = function* (): Generator<Uint8Array> {
    yield messageFields(message);
    yield* content();
  };
  return { start: message.start, end: message.end, chunks };
}

function replacePart(
  parent: MimeEntity,
  file: MimeEntity,
  parts: readonly Part[],
  settings: PartSettings,
): Change {
  const { start, end } = file;
  const position = parent.children.indexOf(file);
  const previous = parent.children[position - 1];
  if (parts.length === 0 && previous !== undefined) {
    // Also remove the preceding delimiter.
    return { start: previous.end, end, chunks: () => [] };
  }
  const boundary = parent.contentType.parameters.get('boundary')?.trimEnd() ?? '';
  if (parent.contentType.value !== 'multipart/mixed' || parts.length < 2) {
    const combined = mixedPart(parts, settings);
    return { start, end, chunks: combined ?? (() => [asciiBytes('Content-Type: text/plain\r\n\r\n')]) };
  }
  const chunks = function* (): Generator<Uint8Array> {
    for (const [i, part] of parts.entries()) {
      if (i > 0) yield Buffer.from(`\r\n--${boundary}\r\n`);
      yield* part();
    }
  };
  return { start, end, chunks };
}

function parseParticipants(header: Header): MailParticipants {
  const addresses = (name: string): string[] =>
    fieldsNamed(header, name).flatMap(({ value }) => {
      const list = parseAddressList(value);
      return list.ok ? list.mailboxes.map(({ address }) => address.text) : [];
    });
  return { author: addresses('from')[0] ?? '', to: addresses('to'), cc: addresses('cc') };
}
