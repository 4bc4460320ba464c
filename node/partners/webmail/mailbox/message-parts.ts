/** Flattens a message into its visible parts, in order: texts, images, invitations and forwarded messages. */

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
  { language, timeZone, showsRemoteImages, omitsLinkNotes }: DisplayOptions,
): Promise<MessageParts> {
  const parts: MessagePart[] = [];
  const displayedImages = new Set<MimeEntity>();
  const truncatedTexts: MimeEntity[] = [];
  let imageBytes = 0;

  const createPictureResolver =
    (inlineImages: MessageContent['inlineImages']) =>
    (source: string): MimeEntity | undefined => {
      const entity = findPartByCid(source, inlineImages);
      if (!entity || !isDisplayable(octets, entity)) return undefined;
      imageBytes += entity.end - entity.bodyStart;
      return imageBytes <= IMAGES_BYTES_MAX ? entity : undefined;
    };

  function addText(entity: MimeEntity, inlineImages: MessageContent['inlineImages']): void {
    const { text, isTruncated } = readPartText(octets, entity);
    const { value, parameters } = entity.contentType;
    if (value === 'text/html') {
      const sanitised = sanitiseHtml(text, {
        resolveImage: createPictureResolver(inlineImages),
        showsRemoteImages,
        omitsLinkNotes,
      });
      for (const picture of sanitised.images) displayedImages.add(picture);
      if (isTruncated || sanitised.isTruncated) truncatedTexts.push(entity);
      parts.push({ kind: 'html', sanitised });
      return;
    }
    if (isTruncated || text.length > PLAIN_CHARS_MAX) truncatedTexts.push(entity);
    const isFlowed = parameters.get('format')?.toLowerCase() === 'flowed';
    const deletesSpace = parameters.get('delsp')?.toLowerCase() === 'yes';
    parts.push({
      kind: 'text',
      lines: parseTextLines(text.slice(0, PLAIN_CHARS_MAX), isFlowed, deletesSpace),
    });
  }

  async function addMessage(message: MessageContent): Promise<void> {
    for (const part of message.displayed) {
      if (part.kind === 'message') {
        const rows = buildForwardedRows(part.content, language, PDF_LABELS[language]);
        parts.push({ kind: 'forwarded', subject: part.content.headers.subject, rows });
        await addMessage(part.content);
      } else if (part.kind === 'text') addText(part.entity, message.inlineImages);
      else if (part.kind === 'picture') {
        if (isDisplayable(octets, part.entity)) parts.push({ kind: 'picture', entity: part.entity });
      } else {
        // Loaded on demand, because the parser is large and rarely needed.
        const { summariseInvitation } = await import('#node/formats/pdf/invitation.ts');
        const invitation = summariseInvitation(readPartText(octets, part.entity).text, language, {
          timeZone,
        });
        if (invitation) parts.push({ kind: 'invitation', ...invitation });
      }
    }
  }
  await addMessage(content);
  const isEmbeddedInText = (part: MessagePart): boolean =>
    part.kind === 'picture' && displayedImages.has(part.entity);
  return { parts: parts.filter((part) => !isEmbeddedInText(part)), truncatedTexts };
}

/** A parsed message: its visible content and its attachments. */
export interface ParsedMessage {
  readonly octets: Octets;
  readonly entity: MimeEntity;
  readonly content: MessageContent;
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
