/** Turns the visible content of a message into one HTML page for the browser, with its images and links. */
import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Language } from '#domain/kernel/language.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import { findPartByCid, type MessageContent, readPartText } from '#domain/partners/pdf/message-content.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import type { PrintPicture } from '#node/formats/render/port.ts';
import type { TimeDisplay } from './event-time.ts';
import { buildForwardedRows } from './forwarded-rows.ts';
import { sanitizeForBrowser } from './html/browser-page.ts';
import { LinkNotes } from './html/link-notes.ts';
import {
  renderHeadingHtml,
  renderImageHtml,
  renderPlaceholderHtml,
  renderTableHtml,
  renderTextHtml,
} from './html/page-sections.ts';
import { summariseInvitation } from './invitation.ts';
import { linkList, type MessageBody } from './message-body.ts';
import { imagePlaceholder, PICTURES_MAX, readImageBytes, TOTAL_PICTURE_BYTES_MAX } from './message-images.ts';
import type { PdfRequest } from './port.ts';

/** Image types that a browser displays and that cannot contain scripts. */
const PICTURE_TYPE = /^image\/(?:jpeg|png|gif|webp|bmp|avif)$/;

export interface PrintableBody {
  readonly html: string;
  readonly pictures: readonly PrintPicture[];
  readonly body: MessageBody;
  readonly linkUrls: readonly (string | null)[];
}

const isHtml = (entity: MimeEntity): boolean => entity.contentType.value === 'text/html';

/** Includes forwarded messages. */
export const containsHtml = ({ displayed }: MessageContent): boolean =>
  displayed.some((part) =>
    part.kind === 'message' ? containsHtml(part.content) : part.kind === 'text' && isHtml(part.entity),
  );

export function buildPrintableBody(request: PdfRequest, content: MessageContent): PrintableBody {
  const writer = new SectionWriter(request, content);
  const html = writer.renderSections(content).join('<hr>');
  const { links, linkUrls, pictures, truncatedTexts } = writer;
  const body = {
    blocks: [],
    links: linkList(links.targets, PDF_LABELS[request.language]),
    displayedImages: pictures.shown,
    truncatedTexts,
  };
  return { html, pictures: pictures.all, body, linkUrls };
}

class SectionWriter {
  readonly links = new LinkNotes();
  readonly linkUrls: (string | null)[] = [];
  readonly truncatedTexts: MimeEntity[] = [];
  readonly pictures: PagePictures;
  readonly #octets: Octets;
  readonly #language: Language;
  readonly #timeDisplay: TimeDisplay;

  constructor({ octets, language, timeZone }: PdfRequest, { headers }: MessageContent) {
    this.pictures = new PagePictures(octets);
    this.#octets = octets;
    this.#language = language;
    this.#timeDisplay = { timeZone, dateField: headers.date };
  }

  renderSections({ displayed, inlineImages }: MessageContent): string[] {
    return displayed.flatMap((part) => {
      if (part.kind === 'text') return [this.#renderText(part.entity, inlineImages)];
      if (part.kind === 'invitation') return this.#renderInvitation(part.entity);
      if (part.kind === 'message') return this.#renderForwarded(part.content);
      return this.#renderPicture(part.entity);
    });
  }

  #renderText(entity: MimeEntity, byId: MessageContent['inlineImages']): string {
    const labels = PDF_LABELS[this.#language];
    const { text, isTruncated } = readPartText(this.#octets, entity);
    const rendered = isHtml(entity)
      ? sanitizeForBrowser(text, {
          links: this.links,
          linkUrls: this.linkUrls,
          resolveImageUrl: (source) => this.pictures.resolveUrl(source, byId),
          placeholder: (source, alt) => imagePlaceholder(findPartByCid(source.trim(), byId), alt, labels),
        })
      : { html: renderTextHtml(text), isTruncated: false };
    if (isTruncated || rendered.isTruncated) this.truncatedTexts.push(entity);
    return rendered.html;
  }

  #renderInvitation(entity: MimeEntity): string[] {
    const { text } = readPartText(this.#octets, entity);
    const invitation = summariseInvitation(text, this.#language, this.#timeDisplay);
    return invitation ? [renderTableHtml(invitation.rows)] : [];
  }

  #renderForwarded(content: MessageContent): string[] {
    const labels = PDF_LABELS[this.#language];
    const title = content.headers.subject || labels.noSubject;
    const rows = buildForwardedRows(content, this.#language, labels);
    return [
      renderHeadingHtml(labels.forwarded, title) + renderTableHtml(rows),
      ...this.renderSections(content),
    ];
  }

  #renderPicture(entity: MimeEntity): string[] {
    if (this.pictures.shown.has(entity)) return []; // Already shown in the text.
    const url = this.pictures.urlForPart(entity);
    if (url !== null) return [renderImageHtml(url, getFileName(entity))];
    return [renderPlaceholderHtml(imagePlaceholder(entity, '', PDF_LABELS[this.#language]))];
  }
}

/** Assigns the message's images the names by which the page requests them. */
class PagePictures {
  readonly all: PrintPicture[] = [];
  /** The parts that appear on a page. */
  readonly shown = new Set<MimeEntity>();
  readonly #octets: Octets;
  readonly #urls = new Map<MimeEntity, string | null>();
  #sizeBytes = 0;

  constructor(octets: Octets) {
    this.#octets = octets;
  }

  resolveUrl(source: string, byId: MessageContent['inlineImages']): string | null {
    const entity = findPartByCid(source, byId);
    return entity === undefined ? null : this.urlForPart(entity);
  }

  urlForPart(entity: MimeEntity): string | null {
    return memoised(this.#urls, entity, () => this.#register(entity));
  }

  #register(entity: MimeEntity): string | null {
    const type = entity.contentType.value;
    if (!PICTURE_TYPE.test(type) || this.all.length >= PICTURES_MAX) return null;
    const octets = readImageBytes(this.#octets, entity);
    if (octets === null || this.#sizeBytes + octets.length > TOTAL_PICTURE_BYTES_MAX) return null;
    this.#sizeBytes += octets.length;
    this.shown.add(entity);
    const name = `picture-${this.all.length + 1}`;
    this.all.push({ name, type, octets });
    return name;
  }
}
