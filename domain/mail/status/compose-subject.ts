/**
 * Composes the subject of a message that passes through the gateway. No other code edits it. From left to right:
 *
 *     [for boss@example.org] [encrypted, signature valid] [EXTERNAL] Re: Invoice
 *     delegate tag           status tag                   markers    the sender's subject
 *
 * The sender's subject is the protected copy, if `restoreHeader` found one. Outlook repeats it in Thread-Topic and groups
 * messages by that field, so Thread-Topic is cleaned in the same way, but gets no tags or markers.
 */
import { decodeEncodedWords, decodeLeniently } from '#domain/formats/mime/encoded-word.ts';
import { fieldsNamed, type Header, textField } from '#domain/formats/mime/header.ts';
import { removeCommands, sanitizeLine } from '#domain/formats/mime/subject.ts';
import { deleteFields, type HeaderEdit, replaceField } from '../headers/rewrite.ts';
import type { SubjectMarkers } from '../headers/subject-markers.ts';
import { removeForgedTags } from './forged-status.ts';
import { removeGatewayTags } from './subject-tags.ts';

export interface SubjectChanges {
  /**
   * `forged` removes anything that resembles the gateway's tags, from a subject that an outsider wrote. `own` removes only the
   * tags themselves, from a subject that leaves the organisation.
   */
  readonly removeTags?: 'forged' | 'own' | undefined;
  /** The commands to remove, in the form that `removeCommands` expects. */
  readonly commands?: ReadonlySet<string> | undefined;
  /** The decoded subject inside a clear-signed message. It replaces the one in the header. */
  readonly signedSubject?: string | undefined;
  readonly markers?: SubjectMarkers | undefined;
  readonly statusTag?: string | undefined;
  readonly delegateTag?: string | undefined;
}

/** Removing a command can form a tag, and the reverse. That never happens this often by accident. */
const ROUNDS_MAX = 5;
/** Roughly what a message list shows of a subject. */
const VISIBLE_CHARACTERS = 80;

/** A field that needs no change keeps its bytes. Otherwise it replaces all fields of that name. */
export function composeSubject(header: Header, changes: SubjectChanges): HeaderEdit[] {
  const clean = (text: string): string => cleanSubject(text, changes);
  const decorate = (text: string): string => addTags(addMarkers(text, changes), changes);
  const { signedSubject } = changes;
  if (signedSubject !== undefined && !isOnlySubject(header, signedSubject)) {
    const field = textField('Subject', decorate(clean(signedSubject)));
    return [...replaceField(header, 'subject', field), ...deleteFields(header, 'thread-topic')];
  }
  return [...editField(header, 'Subject', clean, decorate), ...editField(header, 'Thread-Topic', clean)];
}

const readFields = (header: Header, key: string): string[] =>
  fieldsNamed(header, key).map(({ value }) => sanitizeLine(decodeEncodedWords(value, decodeLeniently)));

function isOnlySubject(header: Header, subject: string): boolean {
  const [first = '', ...duplicates] = readFields(header, 'subject');
  return first === subject && duplicates.length === 0;
}

function editField(
  header: Header,
  name: string,
  clean: (text: string) => string,
  decorate = (text: string): string => text,
): HeaderEdit[] {
  const key = name.toLowerCase();
  const [first = '', ...duplicates] = readFields(header, key);
  const composed = decorate(clean(first));
  if (composed === first && duplicates.every((text) => clean(text) === text)) return [];
  return replaceField(header, key, textField(name, composed));
}

function cleanSubject(subject: string, { removeTags, commands }: SubjectChanges): string {
  let current = subject;
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    let next = current;
    if (removeTags === 'forged') next = removeForgedTags(next);
    if (removeTags === 'own') next = removeGatewayTags(next);
    if (commands) next = removeCommands(next, commands);
    if (next === current) return current;
    current = next;
  }
  return current.replace(/[^\p{L}\p{N}]+|ǀ/gu, ' ').trim();
}

/** A reply has the markers of earlier messages in its subject. One is added again only if a message list would not show it. */
function addMarkers(subject: string, changes: SubjectChanges): string {
  if (!changes.markers) return subject;
  const visible = subject.slice(0, VISIBLE_CHARACTERS).toLowerCase();
  const isNew = (marker: string): boolean => !visible.includes(marker.toLowerCase());
  const before = changes.markers.before.filter(isNew);
  const after = changes.markers.after.filter((marker) => isNew(marker) && !subject.endsWith(marker));
  // Markers are not protected, so they must not bring in a tag or a command.
  return cleanSubject(joinWords([...before, subject, ...after]), changes);
}

function addTags(subject: string, { delegateTag = '', statusTag = '' }: SubjectChanges): string {
  // Internal replies keep their tags and reach the same delegate again, so earlier copies of the tag are removed.
  const rest = delegateTag === '' ? [subject] : subject.split(delegateTag).map((text) => text.trim());
  return joinWords([delegateTag, statusTag, ...rest]);
}

const joinWords = (words: readonly string[]): string => words.filter((word) => word !== '').join(' ');
