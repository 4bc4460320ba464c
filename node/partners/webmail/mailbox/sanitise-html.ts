/**
 * Sanitises a message's HTML for its frame: keeps only allowlisted elements and attributes, removes active content and
 * forms, inlines the message's images, and shows each link's destination.
 *
 * This is one of three layers of defence. The frame's sandbox and the response's Content-Security-Policy
 * (message-document.ts) block scripts and fetches even if something gets past it.
 */
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { escapeHtml } from '#domain/kernel/text/escape-html.ts';
import { parseImageDimensions } from '#node/formats/pdf/html/css-values.ts';
import { ELEMENTS_MAX, parseHtml, TEXT_CHARS_MAX } from '#node/formats/pdf/html/html-tree.ts';
import { detectSymbolFont, mapSymbolFont } from '#node/formats/pdf/html/symbol-fonts.ts';
import { describeHiddenTarget, safeLinkTarget } from './link-target.ts';

export interface SanitisedHtml {
  /** A MIME part is a placeholder for its image's URL inside an attribute. */
  readonly pieces: readonly (string | MimeEntity)[];
  readonly isTruncated: boolean;
  /** Remote images were blocked. */
  readonly hasBlockedImages: boolean;
  readonly images: ReadonlySet<MimeEntity>;
  /** It specifies colours, so it almost certainly expects a white background. */
  readonly hasColours: boolean;
  readonly hasTables: boolean;
  /** The estimated height on a phone. */
  readonly heightPx: number;
}

export interface SanitiserOptions {
  /** Resolves a `cid:` URL to one of the message's images. */
  resolveImage(source: string): MimeEntity | undefined;
  readonly showsRemoteImages: boolean;
  /** Shows a link's destination only as its title, as a mail client does. */
  readonly omitsLinkNotes?: boolean | undefined;
}

const DEPTH_MAX = 250; // Browsers give up at 512.
const LINK_TEXT_CHARS_MAX = 2_000;

/** For estimating the height on a phone. */
const BLOCK_MARGIN_PX = 14;
const CHARS_PER_LINE = 40;
const LINE_HEIGHT_PX = 24;
const IMAGE_HEIGHT_DEFAULT_PX = 200;
const IMAGE_HEIGHT_MAX_PX = 600;

const nameSet = (text: string): ReadonlySet<string> => new Set(text.split(' '));
const ALLOWED = nameSet(
  'a abbr address article aside b bdi bdo big blockquote body br caption center cite code col colgroup dd del details dfn div dl dt ' +
    'em figcaption figure font footer h1 h2 h3 h4 h5 h6 header hr i img ins kbd li main mark nav ol p pre q s samp section small span ' +
    'strike strong style sub summary sup table tbody td tfoot th thead time tr tt u ul var wbr',
);
/** Removed together with their content. Other disallowed elements keep their text. */
const DROPPED = nameSet(
  'script title iframe frame frameset object embed applet template audio video canvas noembed noframes textarea select datalist svg math',
);
const VOID = nameSet('br col hr img wbr');
const ATTRIBUTES = nameSet(
  'align alt bgcolor border cellpadding cellspacing class color cols colspan dir face headers height hspace id lang noshade nowrap open ' +
    'reversed rowspan rules scope size span start style summary title type valign value vspace width',
);
const COLOURED = /(?:^|[\s;{"'])(?:background(?:-color|-image)?|color)\s*:/i;
const REMOTE_CSS_URL = /url\(\s*["']?\s*(?:https?:)?\/\//i;
/** An image that is at most two pixels wide or high. */
const isTrackingPixel = ({ width = '', height = '' }: Attributes): boolean =>
  /^[012](?:px)?$/.test(width.trim()) || /^[012](?:px)?$/.test(height.trim());

type Attributes = Readonly<Record<string, string>>;

export function sanitiseHtml(html: string, options: SanitiserOptions): SanitisedHtml {
  const sanitiser = new Sanitiser(options);
  parseHtml(html, sanitiser);
  return sanitiser;
}

class Sanitiser implements SanitisedHtml {
  readonly pieces: (string | MimeEntity)[] = [];
  readonly images = new Set<MimeEntity>();
  isTruncated = false;
  hasBlockedImages = false;
  hasColours = false;
  hasTables = false;
  heightPx = 0;
  readonly #options: SanitiserOptions;
  /** The open elements: whether each tag was written, and its symbol font. */
  readonly #openElements: {
    readonly isEmitted: boolean;
    readonly font: ReturnType<typeof detectSymbolFont>;
  }[] = [];
  #droppedDepth = 0;
  #inStyle = false;
  #elementCount = 0;
  #charCount = 0;
  #link: { readonly target: string; text: string } | null = null;

  constructor(options: SanitiserOptions) {
    this.#options = options;
  }

  open(tag: string, attributes: Attributes): void {
    if (DROPPED.has(tag)) this.#droppedDepth += 1;
    const isEmitted =
      !this.isTruncated &&
      this.#droppedDepth === 0 &&
      !this.#inStyle &&
      ALLOWED.has(tag) &&
      this.#openElements.length < DEPTH_MAX;
    this.#openElements.push({ isEmitted, font: this.#resolveFont(attributes) });
    if (!isEmitted) return;
    this.#elementCount += 1;
    this.isTruncated = this.#elementCount > ELEMENTS_MAX;
    if (this.isTruncated) return;
    if (tag === 'style') this.#inStyle = true;
    if (tag === 'table') this.hasTables = true;
    if (tag === 'img') this.#writeImage(attributes);
    else {
      this.pieces.push(`<${tag}${tag === 'a' ? this.#linkAttributes(attributes.href) : ''}`);
      const { name } = attributes;
      // The target of a link within the message.
      this.#writeAttributes(tag === 'a' && name !== undefined ? { id: name, ...attributes } : attributes);
      this.pieces.push('>');
    }
    if (/^(?:p|div|tr|li|h\d|br)$/.test(tag)) this.heightPx += BLOCK_MARGIN_PX;
  }

  text(text: string): void {
    if (this.isTruncated || this.#droppedDepth > 0) return;
    const truncated = text.slice(0, TEXT_CHARS_MAX - this.#charCount).toWellFormed();
    this.#charCount += text.length;
    this.isTruncated = this.#charCount > TEXT_CHARS_MAX;
    if (this.#inStyle) {
      this.#inspectStyle(truncated);
      // Remove legacy comment markers around the rules. Any other `<` could end the style element or start a tag.
      this.pieces.push(truncated.replace(/<!--|-->/g, ' ').replaceAll('<', ' '));
      return;
    }
    if (this.#link && this.#link.text.length < LINK_TEXT_CHARS_MAX) this.#link.text += truncated;
    this.heightPx += (truncated.trim().length / CHARS_PER_LINE) * LINE_HEIGHT_PX;
    this.pieces.push(escapeHtml(mapSymbolFont(truncated, this.#openElements.at(-1)?.font ?? null)));
  }

  close(tag: string): void {
    const isEmitted = this.#openElements.pop()?.isEmitted ?? false;
    if (DROPPED.has(tag)) this.#droppedDepth = Math.max(0, this.#droppedDepth - 1);
    if (tag === 'style') this.#inStyle = false;
    if (!isEmitted || VOID.has(tag)) return;
    this.pieces.push(`</${tag}>`);
    if (tag !== 'a' || !this.#link) return;
    const { target, text: linkText } = this.#link;
    this.#link = null;
    const note = this.#options.omitsLinkNotes ? null : describeHiddenTarget(target, linkText);
    // An inline `!important` style overrides all of the message's style sheets.
    if (note !== null)
      this.pieces.push(`<span style="${NOTE_STYLE}"> (<bdi>${escapeHtml(note)}</bdi>)</span>`);
  }

  #linkAttributes(href: string | undefined): string {
    const target = href === undefined ? null : safeLinkTarget(href);
    if (target === null) return '';
    if (target.startsWith('#')) return ` href="${escapeHtml(target)}"`;
    this.#link = { target, text: '' };
    const address = escapeHtml(target);
    return ` href="${address}" title="${address}" target="_blank" rel="noopener noreferrer"`;
  }

  #writeAttributes(attributes: Attributes): void {
    for (const [key, value] of Object.entries(attributes)) {
      if (key === 'background') this.#writeSource(key, value);
      if (!ATTRIBUTES.has(key) || (key === 'title' && this.#link !== null)) continue;
      if (key === 'style') this.#inspectStyle(value);
      if (key === 'bgcolor' || key === 'color') this.hasColours = true;
      this.pieces.push(` ${key}="${escapeHtml(value)}"`);
    }
  }

  #inspectStyle(style: string): void {
    if (COLOURED.test(style)) this.hasColours = true;
    if (REMOTE_CSS_URL.test(style) && !this.#options.showsRemoteImages) this.hasBlockedImages = true;
  }

  #writeImage(attributes: Attributes): void {
    const { src = '', alt = '' } = attributes;
    const isRemoteImage = isRemote(src);
    if (isRemoteImage && isTrackingPixel(attributes)) return;
    const start = this.pieces.length;
    this.pieces.push('<img');
    if (this.#writeSource('src', src)) {
      this.#writeAttributes({ alt: '', ...attributes, ...proportionalStyle(attributes) });
      this.pieces.push('>');
      this.heightPx += Math.min(
        Number.parseInt(attributes.height ?? '', 10) || IMAGE_HEIGHT_DEFAULT_PX,
        IMAGE_HEIGHT_MAX_PX,
      );
      return;
    }
    this.pieces.length = start;
    const altText = alt.replace(/\s+/g, ' ').trim();
    if (altText !== '') this.pieces.push(`<i>[<bdi>${escapeHtml(altText)}</bdi>]</i>`);
  }

  /** Returns false if there is no image to show. */
  #writeSource(key: string, rawSource: string): boolean {
    const source = rawSource.trim();
    if (/^data:image\//i.test(source)) {
      this.pieces.push(` ${key}="${escapeHtml(source)}"`);
      return true;
    }
    if (isRemote(source)) {
      if (!this.#options.showsRemoteImages) this.hasBlockedImages = true;
      else this.pieces.push(` ${key}="${escapeHtml(source.replace(/^(?:http:)?\/\//i, 'https://'))}"`);
      return this.#options.showsRemoteImages;
    }
    const entity = this.#options.resolveImage(source);
    if (!entity) return false;
    this.images.add(entity);
    this.pieces.push(` ${key}="`, entity, '"');
    return true;
  }

  /** Word writes smileys and bullets in symbol fonts that phones do not have. */
  #resolveFont({ style, face }: Attributes): ReturnType<typeof detectSymbolFont> {
    const declared = /(?:^|;)\s*font-family\s*:\s*([^;]+)/i.exec(style ?? '')?.[1] ?? face;
    return declared === undefined ? (this.#openElements.at(-1)?.font ?? null) : detectSymbolFont(declared);
  }
}

const EM_POINTS = 12;

/** The page forces `height:auto`, so that a picture keeps its proportions when it is narrowed. This restores the sender's height. */
function proportionalStyle(attributes: Attributes): Attributes {
  const [width, height] = parseImageDimensions(attributes, EM_POINTS);
  if (height === null) return {};
  const { style = '' } = attributes;
  const hasWidth = 'width' in attributes || /(?:^|;)\s*width\s*:/i.test(style);
  const limit = hasWidth ? '' : `;max-height:${height}pt`;
  const shape = width === null ? limit : `;aspect-ratio:${(width / height).toFixed(4)}`;
  return { style: `${style};height:auto!important${shape}` };
}

const NOTE_STYLE =
  'all:unset!important;display:inline!important;font-size:.8em!important;opacity:.75!important;overflow-wrap:anywhere!important';

const isRemote = (source: string): boolean => /^\s*(?:https?:)?\/\//i.test(source);
