/**
 * A mail as a reader sees it: heading, texts to show, pictures that belong to them, attachments.
 */

import { Buffer } from 'node:buffer';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { attachmentsOf, dispositionOf, fileNameOf } from '#domain/formats/mime/attachment.ts';
import { bodyText } from '#domain/formats/mime/body-text.ts';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { fieldsNamed, firstValue, type Header } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { cleanLine, subjectOf } from '#domain/formats/mime/subject.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { isolated } from '#domain/kernel/text/bidi.ts';

/** A long thread has a hundred kilobytes; the markup of a newsletter one megabyte. */
const TEXT_BYTES_MAX = 4 * 1024 * 1024;

export function textOf(bytes: Octets, entity: MimeEntity): { text: string; isCut: boolean } {
  const pieces: Uint8Array[] = [];
  let sizeBytes = 0;
  let isCut = false;
  for (const piece of decodedBody(bytes, entity)) {
    const room = TEXT_BYTES_MAX - sizeBytes;
    isCut = piece.length > room;
    const kept = Uint8Array.from(isCut ? piece.subarray(0, room) : piece); // A piece is only lent.
    pieces.push(kept);
    sizeBytes += kept.length;
    if (isCut) break;
  }
  const charset = entity.contentType.parameters.get('charset') ?? '';
  return { text: bodyText(Buffer.concat(pieces), charset, entity.contentType.value === 'text/html'), isCut };
}

export interface MailHeading {
  readonly from: string;
  readonly to: string;
  readonly cc: string;
  readonly subject: string;
  /** As it stands in the mail; empty without one. */
  readonly date: string;
}

/** A picture is one that the mail program shows between or below the texts; a mail is one that was forwarded. */
export type ShownPart =
  | { readonly kind: 'text' | 'picture' | 'invitation'; readonly entity: MimeEntity }
  | { readonly kind: 'mail'; readonly content: MailContent };

export interface MailContent {
  readonly heading: MailHeading;
  /** What a reader sees, in its order. */
  readonly shown: readonly ShownPart[];
  /** Those of its parts that are texts. */
  readonly texts: readonly MimeEntity[];
  /** By Content-ID without its brackets. */
  readonly pictures: ReadonlyMap<string, MimeEntity>;
  readonly attachments: readonly MailAttachment[];
}

export interface MailAttachment {
  /** As the sender gave it; may be empty. */
  readonly name: string;
  readonly type: string;
  readonly entity: MimeEntity;
}

/** Lists of thousands of recipients are cut: the original message has them all. */
const ADDRESSES_CHARS_MAX = 2_000;
/** Mails within mails, and how many of them, are shown; all are attached. */
const FORWARDED_DEPTH_MAX = 3;
const FORWARDED_MAX = 20;
/** What a page can show. */
const PICTURE = /^image\/(?:jpe?g|pjpeg|png|gif)$/;
const CALENDAR = /^(?:text\/calendar|application\/ics)$/;

export function mailContent(root: MimeEntity, depth = 0): MailContent {
  const attachments: MailAttachment[] = attachmentsOf(root);
  const attached = new Set(attachments.map(({ entity }) => entity));
  const shown: ShownPart[] = [];
  const pictures = new Map<string, MimeEntity>();
  const attach = (entity: MimeEntity, name: string) =>
    attachments.push({ name: fileNameOf(entity) || name, type: entity.contentType.value, entity });
  const collect = (entity: MimeEntity): void => {
    if (attached.has(entity)) {
      showAttached(entity);
      return;
    }
    const type = entity.contentType.value;
    if (type.startsWith('multipart/') && entity.children.length > 0) {
      if (type === 'multipart/alternative') collectBest(entity.children);
      else if (type === 'multipart/related') collectRelated(entity);
      else if (type === 'multipart/signed') collect(entity.children[0]!);
      else for (const child of entity.children) collect(child);
    } else if (type === 'text/plain' || type === 'text/html') shown.push({ kind: 'text', entity });
    else if (type === 'text/calendar') {
      attach(entity, 'invitation.ics');
      invite(entity);
    } else if (type.startsWith('text/')) attach(entity, '');
  };
  /** Calendars get the same invitation as a part and as a file; people read it once, before the text. */
  const invite = (entity: MimeEntity): void => {
    if (!shown.some(({ kind }) => kind === 'invitation')) shown.unshift({ kind: 'invitation', entity });
  };
  /** What is attached may be seen as well, in its place. */
  const showAttached = (entity: MimeEntity): void => {
    const type = entity.contentType.value;
    const [inner] = entity.children;
    if (CALENDAR.test(type)) invite(entity);
    // RFC 2183 §2.10: without a word about it, a picture is shown.
    else if (PICTURE.test(type) && dispositionOf(entity) !== 'attachment')
      shown.push({ kind: 'picture', entity });
    else if (type.startsWith('message/') && inner !== undefined && depth < FORWARDED_DEPTH_MAX) {
      if (shown.filter(({ kind }) => kind === 'mail').length >= FORWARDED_MAX) return;
      const content = mailContent(inner, depth + 1);
      shown.push({ kind: 'mail', content });
      // Few people can open a mail that is a file.
      attachments.push(...content.attachments);
    }
  };
  /** RFC 2046 §5.1.4: the last is the best; HTML is the best that can be shown. */
  const collectBest = (children: readonly MimeEntity[]): void => {
    const best =
      children.findLast((child) => holds(child, 'text/html')) ??
      children.find((child) => holds(child, 'text/plain'));
    if (best !== undefined) collect(best);
    for (const child of children) if (child.contentType.value === 'text/calendar') collect(child);
  };
  /** RFC 2387 §3.2: the first part, or the one that `start` names. */
  const collectRelated = (entity: MimeEntity): void => {
    const start = bareId(entity.contentType.parameters.get('start') ?? '');
    const main =
      entity.children.find((child) => start !== '' && contentIdOf(child) === start) ?? entity.children[0]!;
    for (const child of entity.children) if (child !== main) keepPicture(child);
    collect(main);
  };
  const keepPicture = (entity: MimeEntity): void => {
    if (attached.has(entity)) return;
    if (entity.children.length > 0) for (const child of entity.children) keepPicture(child);
    else pictures.set(contentIdOf(entity) || `${entity.start}`, entity);
  };
  // Pictures of the text may also be sent as attachments that it names.
  for (const { entity } of attachments) {
    const id = contentIdOf(entity);
    if (id !== '' && entity.contentType.value.startsWith('image/')) pictures.set(id, entity);
  }
  collect(root);
  const texts = shown.flatMap((part) => (part.kind === 'text' ? [part.entity] : []));
  return { heading: headingOf(root.header), shown, texts, pictures, attachments };
}

function holds(entity: MimeEntity, type: string): boolean {
  return entity.contentType.value === type || entity.children.some((child) => holds(child, type));
}

const contentIdOf = (entity: MimeEntity): string => bareId(firstValue(entity.header, 'content-id') ?? '');

const bareId = (id: string): string => id.trim().replace(/^<|>$/g, '');

function headingOf(header: Header): MailHeading {
  return {
    from: addressesOf(header, 'from'),
    to: addressesOf(header, 'to'),
    cc: addressesOf(header, 'cc'),
    subject: subjectOf(header),
    date: cleanLine(firstValue(header, 'date') ?? ''),
  };
}

/** Each name ordered by itself: a right-to-left one would take the addresses beside it along. */
function formatAddresses(value: string): string {
  const list = parseAddressList(value);
  if (!list.ok || list.mailboxes.length === 0) {
    const text = cleanLine(decodeEncodedWords(value));
    return isolated(text.replace(/^"((?:[^"\\]|\\.)*)"(?=\s*<)/, '$1'));
  }
  return list.mailboxes
    .map(({ name, address }) =>
      name === '' ? address.text : `${isolated(cleanLine(name))} <${address.text}>`,
    )
    .join(', ');
}

function addressesOf(header: Header, key: string): string {
  const text = fieldsNamed(header, key)
    .map((field) => formatAddresses(field.value))
    .join(', ');
  return text.length <= ADDRESSES_CHARS_MAX ? text : `${text.slice(0, ADDRESSES_CHARS_MAX)} …`;
}

/** The part that a `cid:` address names. */
export function namedPart(source: string, byId: ReadonlyMap<string, MimeEntity>): MimeEntity | undefined {
  if (!/^cid:/i.test(source)) return undefined;
  const id = bareId(source.slice(4));
  return byId.get(id) ?? byId.get(decoded(id));
}

/** RFC 2392 §2: the identifier is written as a URL. */
function decoded(id: string): string {
  try {
    return decodeURIComponent(id);
  } catch {
    return id;
  }
}
