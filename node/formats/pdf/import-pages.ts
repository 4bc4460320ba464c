/**
 * Imports pages from another renderer into our document. Each is drawn inside the margins of one of our pages, with its
 * tags.
 *
 * The input has a restricted form (imported-pages.ts), and all names, strings and numbers are serialised by our own
 * writer.
 */

import type {
  ImportedMark,
  ImportedNode,
  ImportedPages,
  ImportedValue,
} from '#node/formats/pdf/read/imported-pages.ts';
import type { PdfDocument } from './document.ts';
import { contentHeight, contentWidth, PAGES_MAX, type PageFormat } from './layout/page-flow.ts';
import type { PdfFile } from './write/pdf-file.ts';
import { CONTENT_TAGS, type StructureNode, type Tag, type TaggedForm } from './write/structure.ts';
import { name, type PdfDictionary, PdfNumeral, type PdfRef, type PdfValue } from './write/values.ts';

/** Any other tag is treated as a group. */
const TAGS: ReadonlySet<string> = new Set(CONTENT_TAGS);

/** How far table borders may extend beyond the content area, in points. */
const OVERHANG = 1.5;

export interface ImportPlacement {
  readonly document: PdfDocument;
  readonly file: PdfFile;
  readonly format: PageFormat;
  readonly node: StructureNode;
  /** The ratio of printed size to displayed size. */
  readonly scale: number;
  /** Where the first page starts on the current page, or null to start a new page. */
  readonly firstY: number | null;
  /** Indexed by link number. */
  readonly linkUrls: readonly (string | null)[];
}

type PlacedForm = TaggedForm & { readonly page: number };

/** Returns false if some pages were omitted. */
export function importPages(imported: ImportedPages, placement: ImportPlacement): boolean {
  const { document, format, node, scale, firstY } = placement;
  const refs = writeObjects(imported, placement.file);
  const pagesLeft = Math.max(1, PAGES_MAX - document.flow.painters.length);
  const forms: PlacedForm[] = [];
  for (const [i, page] of imported.pages.slice(0, pagesLeft).entries()) {
    const painter = i === 0 && firstY !== null ? document.flow.painters.at(-1)! : document.flow.startPage();
    const resources = placement.file.add(toPdfValue(page.resources, refs));
    const form = document.addForm(page.content, [page.width, page.height], resources);
    const top = i === 0 && firstY !== null ? firstY : format.margin.top;
    painter.form(form, 1 / scale, page.height, {
      x: format.margin.left - OVERHANG,
      y: top,
      width: contentWidth(format) + 2 * OVERHANG,
      height: format.margin.top + contentHeight(format) - top + OVERHANG,
    });
    for (const { index, rectangle } of page.links) {
      const [left, bottom, right, upper] = rectangle;
      const url = placement.linkUrls[index];
      const size = { width: (right - left) / scale, height: (upper - bottom) / scale };
      const area = { x: left / scale, y: (page.height - upper) / scale, ...size };
      if (url && area.y >= top - OVERHANG) painter.link(node, area, url);
    }
    forms.push({ ...form, page: painter.page });
  }
  for (const item of imported.structure) addNode(node, item, forms);
  return imported.pages.length <= pagesLeft;
}

function addNode(parent: StructureNode, imported: ImportedNode, forms: readonly PlacedForm[]): void {
  // The message is nested in our document, below its subject.
  const isGroup = imported.tag === 'Document' || !TAGS.has(imported.tag);
  const node =
    isGroup && imported.alt === null ? parent : parent.add(isGroup ? 'Div' : shiftHeadingLevel(imported.tag));
  if (node !== parent) node.alt = imported.alt;
  for (const kid of imported.kids) {
    if ('tag' in kid) addNode(node, kid, forms);
    else addMark(node === parent ? parent.add('Span') : node, kid, forms);
  }
}

function addMark(node: StructureNode, { page, mark }: ImportedMark, forms: readonly PlacedForm[]): void {
  const form = forms[page];
  if (form !== undefined) node.kids.push({ page: form.page, mark, form });
}

/** H1 is the subject. */
function shiftHeadingLevel(tag: string): Tag {
  const level = /^H([1-6])$/.exec(tag)?.[1];
  return (level === undefined ? tag : `H${Math.min(6, Number(level) + 1)}`) as Tag;
}

/** Writes the objects that the pages need. Dangling references become null. */
function writeObjects({ objects }: ImportedPages, file: PdfFile): ReadonlyMap<number, PdfRef> {
  const refs = new Map(objects.map(({ number }) => [number, file.reserve()]));
  for (const { number, value, stream } of objects) {
    const ref = refs.get(number)!;
    const written = toPdfValue(value, refs);
    if (stream === null) file.put(ref, written);
    else file.stream(ref, extractInlineStrings(written, file), stream, { deflate: false });
  }
  return refs;
}

/** A stream's dictionary is not encrypted, so any entry that contains a string becomes a separate object. */
function extractInlineStrings(value: PdfValue, file: PdfFile): PdfDictionary {
  if (!isDictionary(value)) throw new TypeError('a stream without a dictionary');
  const entries = Object.entries(value).map(([key, entry]) => [
    key,
    entry !== undefined && containsString(entry) ? file.add(entry) : entry,
  ]);
  return Object.fromEntries(entries) as PdfDictionary;
}

const isDictionary = (value: PdfValue): value is PdfDictionary =>
  value !== null && typeof value === 'object' && Object.getPrototypeOf(value) === Object.prototype;

function containsString(value: PdfValue): boolean {
  if (value instanceof Uint8Array || typeof value === 'string') return true;
  if (Array.isArray(value)) return value.some(containsString);
  return (
    isDictionary(value) && Object.values(value).some((entry) => entry !== undefined && containsString(entry))
  );
}

function toPdfValue(value: ImportedValue, refs: ReadonlyMap<number, PdfRef>): PdfValue {
  if (value === null || typeof value === 'boolean') return value;
  if ('numeral' in value) return new PdfNumeral(value.numeral);
  if ('name' in value) return name(value.name);
  if ('text' in value) return value.text;
  if ('ref' in value) return refs.get(value.ref) ?? null;
  if ('list' in value) return value.list.map((item) => toPdfValue(item, refs));
  return Object.fromEntries(value.entries.map(([key, entry]) => [key, toPdfValue(entry, refs)]));
}
