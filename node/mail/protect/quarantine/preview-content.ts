/** Turns a message into the plain text of a preview. Every alternative and all hidden text are included, because they are sent too. */
import { parseHtmlAttributes, tokenizeHtml } from '#domain/formats/html/html-tokens.ts';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { decodeEncodedWords, decodeLeniently } from '#domain/formats/mime/encoded-word.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { removeCommands, sanitizeLine } from '#domain/formats/mime/subject.ts';
import { concatChunks, decodeFieldText } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import {
  MAIN_FIELDS,
  type MessagePreview,
  type PreviewField,
  type PreviewPart,
} from '#domain/mail/quarantine/message-preview.ts';
import { readPartText } from '#domain/partners/pdf/message-content.ts';
import { writeHtmlText } from '#node/formats/documents/html-text.ts';
import { FILE_BYTES_MAX } from '#node/formats/inspection/limits.ts';
import type { MailContent } from '#node/mail/pipeline/content/content.ts';
import { detectPartProtection, isTextFile } from '#node/mail/pipeline/content/protected-part.ts';

const FIELDS_MAX = 200;
const VALUE_CHARS_MAX = 2000;
const NAME_CHARS_MAX = 200;
const PARTS_MAX = 200;
const LINKS_MAX = 100;
const PART_CHARS_MAX = 200_000;
const TOTAL_CHARS_MAX = 1_000_000;
const ENCODED_BYTES_MAX = FILE_BYTES_MAX * 1.4; // Base64 with its line breaks.
const FILES_MS_MAX = 15_000; // No further file is read after this time, because an operator is waiting.

type PartText = Pick<PreviewPart, 'text' | 'isCut' | 'unreadable'>;

export interface PreviewOptions {
  /** Reads a file in the confined process. */
  readFile(bytes: Uint8Array, charsMax: number): Promise<PartText>;
  /** Subject commands whose value may be a password, which would open other messages too. */
  readonly secretCommands: ReadonlySet<string>;
}

interface PartContext extends PreviewOptions {
  readonly octets: Octets;
  /** No file is read after this time, as given by `performance.now()`. */
  readonly deadlineMs: number;
}

const unreadablePart = (cause: PreviewPart['unreadable'][number]): PartText => ({
  text: '',
  isCut: false,
  unreadable: [cause],
});

export async function previewContent(
  { octets, entity: root }: MailContent,
  { readFile, secretCommands }: PreviewOptions,
): Promise<Omit<MessagePreview, 'isDecrypted'>> {
  const context = { octets, readFile, secretCommands, deadlineMs: performance.now() + FILES_MS_MAX };
  let charsLeft = TOTAL_CHARS_MAX;
  const allParts = [...listParts(root, 0)];
  const parts: PreviewPart[] = [];
  for (const { entity, depth } of allParts.slice(0, PARTS_MAX)) {
    const kind = classifyPart(entity);
    const charsMax = Math.min(charsLeft, PART_CHARS_MAX);
    const { text, isCut, unreadable } = await readPart(context, entity, kind, charsMax);
    const sanitized = sanitizeText(text);
    const visibleText = sanitized.slice(0, charsMax).toWellFormed();
    charsLeft -= visibleText.length;
    parts.push({
      kind,
      depth,
      name: truncateLine(getFileName(entity), NAME_CHARS_MAX),
      type: truncateLine(entity.contentType.value, NAME_CHARS_MAX),
      sizeBytes: entity.end - entity.bodyStart,
      text: visibleText,
      isCut: isCut || visibleText.length < sanitized.length,
      unreadable: [...new Set(unreadable)],
    });
  }
  const fields = previewFields(root, secretCommands);
  return { fields, parts, isCut: allParts.length > PARTS_MAX || fields.length < root.header.fields.length };
}

function previewFields({ header }: MimeEntity, secretCommands: ReadonlySet<string>): PreviewField[] {
  // Padding the header must not push the sender or the subject out of the preview.
  const mainFields = new Set(MAIN_FIELDS.map((name) => header.fields.find(({ key }) => key === name)));
  return header.fields
    .filter((field, index) => index < FIELDS_MAX || mainFields.has(field))
    .map(({ name, value }) => ({
      name: truncateLine(name, NAME_CHARS_MAX),
      value: truncateLine(
        removeCommands(sanitizeLine(decodeEncodedWords(value, decodeLeniently)), secretCommands),
        VALUE_CHARS_MAX,
      ),
    }));
}

async function readPart(
  { octets, readFile, secretCommands, deadlineMs }: PartContext,
  entity: MimeEntity,
  kind: PreviewPart['kind'],
  charsMax: number,
): Promise<PartText> {
  if (charsMax === 0) return unreadablePart('skipped');
  if (kind === 'message') {
    const fields = previewFields(entity.children[0]!, secretCommands).filter(({ name }) =>
      MAIN_FIELDS.includes(name.toLowerCase()),
    );
    return {
      text: fields.map(({ name, value }) => `${name}: ${value}`).join('\n'),
      isCut: false,
      unreadable: [],
    };
  }
  const isEncrypted = detectPartProtection({ octets, entity })?.kind === 'encrypted';
  if (kind === 'text' || kind === 'html') {
    const { text, isTruncated } = readPartText(octets, entity);
    return {
      text: kind === 'html' ? htmlToPreviewText(text) : text,
      isCut: isTruncated,
      unreadable: isEncrypted ? ['encrypted'] : [],
    };
  }
  if (isEncrypted) return unreadablePart('encrypted');
  if (entity.end - entity.bodyStart > ENCODED_BYTES_MAX) return unreadablePart('too-large');
  if (performance.now() > deadlineMs) return unreadablePart('skipped');
  return readFile(concatChunks(decodedBody(octets, entity)), charsMax).catch(() => unreadablePart('skipped'));
}

/** For a message that cannot be parsed: the beginning of its source, without anything that may be a password command. */
export function previewSource(octets: Octets): MessagePreview {
  const { sizeBytes } = octets;
  const source = decodeFieldText(concatChunks(octets.chunks(0, Math.min(sizeBytes, PART_CHARS_MAX))));
  const text = sanitizeText(source.replace(/^(subject|thread-topic):.*(?:\r?\n[ \t].*)*/gim, '$1: …'));
  const isCut = sizeBytes > PART_CHARS_MAX;
  const part = { kind: 'text', depth: 0, name: '', type: 'message/rfc822', sizeBytes, text, isCut } as const;
  return { fields: [], parts: [{ ...part, unreadable: ['damaged'] }], isDecrypted: false, isCut: false };
}

/** A detached signature, and the version part of PGP/MIME. */
const PROTOCOL_TYPE = /^application\/(?:(?:x-)?pkcs7-signature|pgp-signature|pgp-encrypted)$/;
const PROTOCOL_BYTES_MAX = 32 * 1024;

function* listParts(entity: MimeEntity, depth: number): Generator<{ entity: MimeEntity; depth: number }> {
  const { children, contentType } = entity;
  const isMessage = classifyPart(entity) === 'message';
  if (isMessage || children.length === 0) yield { entity, depth };
  const isEnvelope = /^multipart\/(?:signed|encrypted)$/.test(contentType.value);
  for (const child of children) {
    const isProtocol =
      isEnvelope &&
      PROTOCOL_TYPE.test(child.contentType.value) &&
      child.end - child.bodyStart <= PROTOCOL_BYTES_MAX;
    if (!isProtocol) yield* listParts(child, isMessage ? depth + 1 : depth);
  }
}

function classifyPart(entity: MimeEntity): PreviewPart['kind'] {
  const type = entity.contentType.value;
  if (type.startsWith('message/') && entity.children.length > 0) return 'message';
  if (isTextFile(entity)) return 'attachment';
  if (type === 'text/html') return 'html';
  // A multipart is listed only if its parts could not be found.
  return type === 'text/plain' || type.startsWith('multipart/') ? 'text' : 'attachment';
}

/** The text that content rules see, followed by the link targets, which a link's text can disguise. */
function htmlToPreviewText(html: string): string {
  let text = '';
  writeHtmlText(html, (chunk) => {
    text += chunk;
  });
  const links = new Set<string>();
  for (const token of tokenizeHtml(html)) {
    const target =
      token.kind === 'open' && token.name === 'a' && parseHtmlAttributes(token.attributes).get('href');
    if (target) links.add(`<${truncateLine(target, VALUE_CHARS_MAX)}>`);
    if (links.size === LINKS_MAX) break;
  }
  return `${text}\n\n${[...links].join('\n')}`;
}

const truncateLine = (text: string, charsMax: number): string => {
  const line = sanitizeLine(text);
  return line.length > charsMax ? `${line.slice(0, charsMax).toWellFormed()}…` : line;
};

/** Removes terminal control codes, bidi overrides, and runs of empty lines that push text out of view. */
const sanitizeText = (text: string): string =>
  stripBidiControls(text)
    .replace(/\r\n?|[\v\f\u0085\u2028\u2029]/g, '\n')
    .replace(/[\u0000-\u0008\u000e-\u001f\u007f-\u009f]/g, '\ufffd')
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n')
    .replace(/\n{3,}/g, '\n\n')
    .trim();
