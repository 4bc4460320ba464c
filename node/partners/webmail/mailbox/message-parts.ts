/** Parses a message, and lists its visible parts (texts, images, invitations and forwarded messages) and its files. */

import { lookup } from 'mrmime';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { latin1Text } from '#domain/formats/mime/text.ts';
import { decodedPrefix } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import { isAlreadyUnpacked, unpackWinmail } from '#domain/formats/tnef/unpack-winmail.ts';
import type { Language } from '#domain/kernel/language.ts';
import { parseTextLines, type TextLine } from '#domain/kernel/text/text-lines.ts';
import {
  extractMessageContent,
  findPartByCid,
  type MessageContent,
  readPartText,
} from '#domain/partners/pdf/message-content.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type AttachedFile, collectAttachedFiles } from '#node/formats/pdf/attach.ts';
import { buildForwardedRows } from '#node/formats/pdf/forwarded-rows.ts';
import type { Invitation } from '#node/formats/pdf/invitation.ts';
import { type SanitisedHtml, sanitiseHtml } from './sanitise-html.ts';

/** A parsed message: its visible content and its attachments. */
export interface ParsedMessage {
  readonly octets: Octets;
  readonly entity: MimeEntity;
  readonly content: MessageContent;
}

type LabelledRows = readonly (readonly [string, string])[];

export type MessagePart =
  | { readonly kind: 'text'; readonly lines: readonly TextLine[] }
  | { readonly kind: 'html'; readonly sanitised: SanitisedHtml }
  | { readonly kind: 'picture'; readonly entity: MimeEntity }
  | ({ readonly kind: 'invitation' } & Invitation)
  | { readonly kind: 'forwarded'; readonly subject: string; readonly rows: LabelledRows };

export interface MessageParts {
  readonly parts: readonly MessagePart[];
  readonly truncatedTexts: readonly MimeEntity[];
}

export interface DisplayOptions {
  readonly language: Language;
  /** For invitations. Default: UTC. */
  readonly timeZone?: string;
  readonly showsRemoteImages: boolean;
  readonly omitsLinkNotes?: boolean;
}

/** Enough for a long thread, and still manageable for a phone. */
const PLAIN_CHARS_MAX = 300_000;
/** The image types that every browser supports. Others, such as HEIC, TIFF and EMF, are only listed as attachments. */
const BROWSER_IMAGE_TYPE =
  /^image\/(?:p?jpe?g|(?:a|x-)?png|gif|webp|avif|(?:x-(?:ms-)?)?bmp|svg\+xml|x-icon|vnd\.microsoft\.icon)$/;
/** The first bytes of HEIC and TIFF, which some programs label as JPEG. */
const MISLABELLED = /^(?:.{4}ftyphe|II\*\0|MM\0\*)/s;
/** Images are inlined, so each counts every time that it is referenced. */
const IMAGES_BYTES_MAX = 40_000_000;

/** Cached, since a text may reference the same image thousands of times. */
const displayableCache = new WeakMap<MimeEntity, boolean>();

function isDisplayable(octets: Octets, entity: MimeEntity): boolean {
  if (!BROWSER_IMAGE_TYPE.test(entity.contentType.value)) return false;
  if (!displayableCache.has(entity)) {
    const [prefix = new Uint8Array(0)] = decodedPrefix(octets, entity);
    displayableCache.set(entity, !MISLABELLED.test(latin1Text(prefix.subarray(0, 12))));
  }
  return displayableCache.get(entity) === true;
}

export async function extractMessageParts(
  { octets, content }: ParsedMessage,
  options: DisplayOptions,
): Promise<MessageParts> {
  const collector = new PartCollector(octets, options);
  await collector.addMessage(content);
  return collector.finish();
}

class PartCollector {
  readonly #octets: Octets;
  readonly #options: DisplayOptions;
  readonly #parts: MessagePart[] = [];
  readonly #truncatedTexts: MimeEntity[] = [];
  /** The images that an HTML part shows. */
  readonly #embeddedImages = new Set<MimeEntity>();
  #imageBytes = 0;

  constructor(octets: Octets, options: DisplayOptions) {
    this.#octets = octets;
    this.#options = options;
  }

  async addMessage({ displayed, inlineImages }: MessageContent): Promise<void> {
    for (const part of displayed) {
      if (part.kind === 'message') await this.#addForwarded(part.content);
      else if (part.kind === 'picture') this.#addPicture(part.entity);
      else if (part.kind !== 'text') await this.#addInvitation(part.entity);
      else if (part.entity.contentType.value === 'text/html') this.#addHtml(part.entity, inlineImages);
      else this.#addPlainText(part.entity);
    }
  }

  finish(): MessageParts {
    const parts = this.#parts.filter(
      (part) => part.kind !== 'picture' || !this.#embeddedImages.has(part.entity),
    );
    return { parts, truncatedTexts: this.#truncatedTexts };
  }

  #addForwarded(content: MessageContent): Promise<void> {
    const { language } = this.#options;
    const rows = buildForwardedRows(content, language, PDF_LABELS[language]);
    this.#parts.push({ kind: 'forwarded', subject: content.headers.subject, rows });
    return this.addMessage(content);
  }

  #addPicture(entity: MimeEntity): void {
    if (isDisplayable(this.#octets, entity)) this.#parts.push({ kind: 'picture', entity });
  }

  async #addInvitation(entity: MimeEntity): Promise<void> {
    const { language, timeZone } = this.#options;
    // Loaded on demand, because the parser is large and rarely needed.
    const { summariseInvitation } = await import('#node/formats/pdf/invitation.ts');
    const invitation = summariseInvitation(readPartText(this.#octets, entity).text, language, { timeZone });
    if (invitation) this.#parts.push({ kind: 'invitation', ...invitation });
  }

  #addHtml(entity: MimeEntity, inlineImages: MessageContent['inlineImages']): void {
    const { showsRemoteImages, omitsLinkNotes } = this.#options;
    const { text, isTruncated } = readPartText(this.#octets, entity);
    const resolveImage = (source: string) => this.#resolveImage(source, inlineImages);
    const sanitised = sanitiseHtml(text, { resolveImage, showsRemoteImages, omitsLinkNotes });
    for (const image of sanitised.images) this.#embeddedImages.add(image);
    if (isTruncated || sanitised.isTruncated) this.#truncatedTexts.push(entity);
    this.#parts.push({ kind: 'html', sanitised });
  }

  #addPlainText(entity: MimeEntity): void {
    const { text, isTruncated } = readPartText(this.#octets, entity);
    if (isTruncated || text.length > PLAIN_CHARS_MAX) this.#truncatedTexts.push(entity);
    const { parameters } = entity.contentType;
    const isFlowed = parameters.get('format')?.toLowerCase() === 'flowed';
    const deletesSpace = parameters.get('delsp')?.toLowerCase() === 'yes';
    const lines = parseTextLines(text.slice(0, PLAIN_CHARS_MAX), isFlowed, deletesSpace);
    this.#parts.push({ kind: 'text', lines });
  }

  #resolveImage(source: string, inlineImages: MessageContent['inlineImages']): MimeEntity | undefined {
    const entity = findPartByCid(source, inlineImages);
    if (!entity || !isDisplayable(this.#octets, entity)) return undefined;
    this.#imageBytes += entity.end - entity.bodyStart;
    return this.#imageBytes <= IMAGES_BYTES_MAX ? entity : undefined;
  }
}

/** Returns null if the message exceeds the parser's limits, in which case it can only be downloaded. */
export function parseMessage(octets: Octets): ParsedMessage | null {
  const tree = tryParseMime(octets);
  if (!tree) return null;
  const lookupMediaType = (name: string): string => lookup(name) ?? '';
  // Webmail readers do not verify signatures, so signed parts can be unpacked too.
  const unpacked = isAlreadyUnpacked(tree)
    ? null
    : unpackWinmail(octets, tree, { newBoundary, lookupMediaType, insideSignatures: true });
  const inner = unpacked?.octets ? tryParseMime(unpacked.octets) : null;
  return inner && unpacked?.octets
    ? { octets: unpacked.octets, entity: inner, content: extractMessageContent(inner) }
    : { octets, entity: tree, content: extractMessageContent(tree) };
}

function tryParseMime(octets: Octets): MimeEntity | null {
  const parsed = parseMime(octets);
  return parsed.kind === 'failed' ? null : parsed.value;
}

/** Attachments first, in their order, then the inline images. */
export const listMessageFiles = (
  { octets, entity, content }: ParsedMessage,
  { truncatedTexts }: Pick<MessageParts, 'truncatedTexts'>,
  language: Language,
): readonly AttachedFile[] =>
  collectAttachedFiles(
    { octets, entity, attachOriginal: false },
    { ...content, inlineImages: new Map(collectImages(content).map((picture, i) => [`${i}`, picture])) },
    { displayedImages: new Set(), truncatedTexts },
    PDF_LABELS[language],
  );

/** The positions in `listMessageFiles` of the inline images that the text shows, such as the logo of a signature. */
export function findEmbeddedFiles({ content }: ParsedMessage, { parts }: MessageParts): ReadonlySet<number> {
  const attached = new Set(content.attachments.map(({ entity }) => entity));
  const shown = new Set(parts.flatMap((part) => (part.kind === 'html' ? [...part.sanitised.images] : [])));
  const inline = collectImages(content).filter((picture) => !attached.has(picture));
  return new Set(
    inline.flatMap((picture, i) => (shown.has(picture) ? [content.attachments.length + i] : [])),
  );
}

export function replyToAddresses({ entity }: ParsedMessage): string[] {
  const list = parseAddressList(firstValue(entity.header, 'reply-to') ?? '');
  return list.ok ? list.mailboxes.map(({ address }) => address.text) : [];
}

/** Includes the pictures of the forwarded messages that the page shows. */
const collectImages = ({ inlineImages, displayed }: MessageContent): MimeEntity[] => [
  ...inlineImages.values(),
  ...displayed.flatMap((part) => (part.kind === 'message' ? collectImages(part.content) : [])),
];
