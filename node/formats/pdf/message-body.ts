/**
 * Converts a message's visible content to blocks: texts, inline images, an invitation and forwarded messages. Also
 * reports which images were shown and which texts were truncated.
 */
import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Language } from '#domain/kernel/language.ts';
import { findPartByCid, type MessageContent, readPartText } from '#domain/partners/pdf/message-content.ts';
import type { PdfLabels } from '#domain/partners/pdf/standard-texts.ts';
import type { TimeDisplay } from './event-time.ts';
import { buildForwardedRows } from './forwarded-rows.ts';
import { POINTS_PER_PIXEL } from './html/css-values.ts';
import { htmlToBlocks } from './html/html-blocks.ts';
import { LinkNotes } from './html/link-notes.ts';
import { summariseInvitation } from './invitation.ts';
import { BODY_STYLE, GREY, LIGHT_GREY, paragraph, textRun } from './layout/styles.ts';
import { imagePlaceholder, MessageImages } from './message-images.ts';
import { plainTextBlocks } from './plain-text-blocks.ts';
import { headingTable } from './template-pages.ts';
import { linkStyle } from './text/links.ts';
import { allSides, type Block, type Colour, gap, PLAIN_BOX } from './text/model.ts';

export interface MessageBody {
  readonly blocks: readonly Block[];
  /** The list of link targets. */
  readonly links: readonly Block[];
  readonly displayedImages: ReadonlySet<MimeEntity>;
  readonly truncatedTexts: readonly MimeEntity[];
}

/** About three hundred pages of text. */
const PLAIN_CHARS_MAX = 600_000;
const PART_GAP = 10;
/** The background of an invitation. */
const INVITATION_BACKGROUND: Colour = [0.95, 0.96, 0.98];

/** An image that is both shown and attached is stored twice, and many mail servers accept only 25 MB. */
const DISPLAYED_IMAGES_BYTES_MAX = 10_000_000;

export interface BodyStyle {
  readonly labels: PdfLabels;
  readonly language: Language;
  readonly timeDisplay: TimeDisplay;
  readonly width: number;
  readonly height: number;
}

export function buildMessageBody(octets: Octets, content: MessageContent, bodyStyle: BodyStyle): MessageBody {
  const writer = new BodyWriter(octets, bodyStyle);
  const blocks = writer.convert(content);
  return {
    blocks,
    links: linkList(writer.links.targets, bodyStyle.labels),
    displayedImages: writer.images.shown,
    truncatedTexts: writer.truncatedTexts,
  };
}

class BodyWriter {
  readonly links = new LinkNotes();
  readonly images: MessageImages;
  readonly truncatedTexts: MimeEntity[] = [];
  readonly #octets: Octets;
  readonly #style: BodyStyle;
  #imageBytes = 0;

  constructor(octets: Octets, bodyStyle: BodyStyle) {
    this.#octets = octets;
    this.#style = bodyStyle;
    this.images = new MessageImages(octets);
  }

  convert(content: MessageContent): Block[] {
    const blocks: Block[] = [];
    for (const part of content.displayed) {
      if (part.kind === 'message') blocks.push(...this.#convertForwarded(part.content));
      else if (part.kind === 'picture') blocks.push(...this.#convertPicture(part.entity));
      else if (part.kind === 'invitation') blocks.push(...this.#convertInvitation(part.entity));
      else blocks.push(...this.#convertText(part.entity, content));
    }
    return blocks;
  }

  #convertText(entity: MimeEntity, content: MessageContent): Block[] {
    const { text, isTruncated } = readPartText(this.#octets, entity);
    const { value, parameters } = entity.contentType;
    if (value === 'text/html') {
      const { labels, width, height } = this.#style;
      const converted = htmlToBlocks(text, {
        width,
        height,
        links: this.links,
        placeholder: (source, alt) =>
          imagePlaceholder(findPartByCid(source.trim(), content.inlineImages), alt, labels),
        resolveImage: (source) => this.images.find(source, content.inlineImages),
      });
      if (isTruncated || converted.isTruncated) this.truncatedTexts.push(entity);
      return converted.blocks;
    }
    const isFlowed = parameters.get('format')?.toLowerCase() === 'flowed';
    const deletesSpace = parameters.get('delsp')?.toLowerCase() === 'yes';
    const truncated = text.slice(0, PLAIN_CHARS_MAX);
    if (isTruncated || truncated.length < text.length) this.truncatedTexts.push(entity);
    return plainTextBlocks(truncated, { isFlowed, deletesSpace });
  }

  #convertPicture(entity: MimeEntity): Block[] {
    if (this.images.shown.has(entity)) return []; // Already shown in the text.
    this.#imageBytes += entity.end - entity.bodyStart;
    const image = this.#imageBytes > DISPLAYED_IMAGES_BYTES_MAX ? null : this.images.loadPart(entity);
    if (image === null) {
      const remark = imagePlaceholder(entity, '', this.#style.labels);
      return [gap(PART_GAP), paragraph([textRun(remark, { ...BODY_STYLE, italic: true, colour: GREY })])];
    }
    const size = { width: image.width * POINTS_PER_PIXEL, height: image.height * POINTS_PER_PIXEL };
    return [gap(PART_GAP), { kind: 'picture', image, ...size, alt: getFileName(entity), placement: 'left' }];
  }

  #convertInvitation(entity: MimeEntity): Block[] {
    const { language, timeDisplay } = this.#style;
    const invitation = summariseInvitation(readPartText(this.#octets, entity).text, language, timeDisplay);
    if (!invitation) return [];
    const style = { ...PLAIN_BOX, padding: allSides(8), background: INVITATION_BACKGROUND };
    return [{ kind: 'box', tag: 'Sect', style, children: [headingTable(invitation.rows)] }, gap(PART_GAP)];
  }

  /** A forwarded message's heading and text below a rule, as in a mail client. */
  #convertForwarded(content: MessageContent): Block[] {
    const { language, labels } = this.#style;
    const title = { ...BODY_STYLE, sizePt: 13.5, bold: true };
    return [
      gap(2 * PART_GAP),
      { kind: 'rule', colour: LIGHT_GREY, width: 1 },
      gap(PART_GAP),
      paragraph([textRun(labels.forwarded, { ...BODY_STYLE, sizePt: 9.5, colour: GREY })]),
      paragraph([textRun(content.headers.subject || labels.noSubject, title)], { tag: 'H2' }),
      gap(4),
      headingTable(buildForwardedRows(content, language, labels)),
      gap(PART_GAP),
      ...this.convert(content),
    ];
  }
}

/** Longer targets are truncated. */
const TARGET_CHARS_MAX = 600;

/** The list of link targets, numbered as in the text. */
export function linkList(targets: readonly string[], labels: PdfLabels): Block[] {
  if (targets.length === 0) return [];
  const style = { ...BODY_STYLE, sizePt: 10, colour: GREY };
  const truncateTarget = (target: string): string =>
    target.length <= TARGET_CHARS_MAX ? target : `${target.slice(0, TARGET_CHARS_MAX).toWellFormed()}…`;
  const items = targets.map((target, i) => ({
    marker: paragraph([textRun(`[${i + 1}]`, style)], { tag: 'Lbl' }),
    children: [paragraph([textRun(truncateTarget(target), linkStyle(style, target))], { tag: 'LBody' })],
  }));
  return [
    gap(18),
    { kind: 'rule', colour: LIGHT_GREY, width: 0.75 },
    gap(6),
    paragraph([textRun(labels.links, { ...style, bold: true })], { tag: 'H2' }),
    gap(3),
    { kind: 'list', indent: 32, items, direction: 'ltr' },
  ];
}
