/**
 * Extracts the content, resources and structure of a PDF that Chromium printed, so that its pages can be drawn in
 * another.
 *
 * Actions, metadata and embedded files are always dropped, and so are annotations, except for the areas of links.
 */

import { Buffer } from 'node:buffer';
import { inflateSync } from 'node:zlib';
import type { ImportedObject, ImportedPage, ImportedPages, ImportedValue } from './imported-pages.ts';
import { type ImportedLink, LENGTH_MAX, LINK_PREFIX } from './imported-pages.ts';
import { asList, asName, asNumber, decodeTextString, getEntry, hasKind, PdfObjects } from './pdf-objects.ts';
import { readStructure } from './read-structure.ts';

/** A thousand pages with a dozen objects each. */
const OBJECTS_MAX = 100_000;
const CONTENT_BYTES_MAX = 32 * 1024 * 1024;
const TREE_DEPTH_MAX = 50;
/** Keys that are not needed for drawing, and could trigger actions or lead to other objects. */
const DROPPED_KEYS = new Set(
  (
    'A AA JS URI OpenAction Annots Parent StructParents StructParent Metadata EF OPI Ref PieceInfo LastModified ' +
    'OC Alternates PS'
  ).split(' '),
);
/** ISO 32000-2 §7.3.8.2: content from another file. */
const DROPPED_STREAM_KEYS = new Set(['F', 'FFilter', 'FDecodeParms', 'DL', 'Length']);

interface Inherited {
  readonly resources: ImportedValue;
  readonly box: ImportedValue;
}

/** Returns null if the PDF is not in the form that Chromium writes. */
export function readPages(octets: Uint8Array, pagesMax: number): ImportedPages | null {
  try {
    return new PagesReader(octets, pagesMax).read();
  } catch (error) {
    if (error instanceof SyntaxError || isZlibError(error)) return null;
    throw error;
  }
}

const isZlibError = (error: unknown): boolean =>
  /^(?:Z_|ERR_BUFFER_TOO_LARGE)/.test((error as { code?: string }).code ?? '');

class PagesReader {
  readonly #file: PdfObjects;
  readonly #pagesMax: number;
  readonly #pages: ImportedPage[] = [];
  readonly #pageNumbers = new Map<number, number>();
  readonly #objects = new Map<number, ImportedObject>();
  readonly #pending: number[] = [];
  readonly #seen = new Set<number>();
  #contentBytes = 0;

  constructor(octets: Uint8Array, pagesMax: number) {
    this.#file = new PdfObjects(octets);
    this.#pagesMax = pagesMax;
  }

  read(): ImportedPages {
    const root = this.#file.resolveEntry(this.#file.trailer, 'Root');
    this.#readTree(getEntry(root, 'Pages'), { resources: null, box: null }, 0);
    for (let next = this.#pending.pop(); next !== undefined; next = this.#pending.pop())
      this.#copyObject(next);
    const structure = readStructure(this.#file, getEntry(root, 'StructTreeRoot'), this.#pageNumbers);
    return { pages: this.#pages, objects: [...this.#objects.values()], structure };
  }

  #readTree(reference: ImportedValue, inherited: Inherited, depth: number): void {
    if (depth > TREE_DEPTH_MAX) throw new SyntaxError('the page tree is too deep');
    const node = this.#file.resolve(reference);
    const attributes = {
      resources: getEntry(node, 'Resources') ?? inherited.resources,
      box: this.#file.resolveEntry(node, 'MediaBox') ?? inherited.box,
    };
    if (asName(this.#file.resolveEntry(node, 'Type')) === 'Pages') {
      for (const kid of asList(this.#file.resolveEntry(node, 'Kids')))
        this.#readTree(kid, attributes, depth + 1);
      return;
    }
    if (this.#pages.length >= this.#pagesMax) throw new SyntaxError('too many pages');
    if (hasKind(reference, 'ref')) this.#pageNumbers.set(reference.ref, this.#pages.length);
    const [left = 0, bottom = 0, right = 0, top = 0] = asList(attributes.box).map(asNumber);
    if (left !== 0 || bottom !== 0 || right <= 0 || top <= 0) throw new SyntaxError('missing page size');
    const content = this.#readContent(getEntry(node, 'Contents'));
    const links = asList(this.#file.resolveEntry(node, 'Annots')).flatMap((annotation) =>
      this.#readLink(annotation),
    );
    const resources = this.#sanitise(attributes.resources);
    this.#pages.push({ width: right, height: top, resources, content, links });
  }

  #readLink(reference: ImportedValue): ImportedLink[] {
    const annotation = this.#file.resolve(reference);
    const url =
      decodeTextString(this.#file.resolveEntry(this.#file.resolveEntry(annotation, 'A'), 'URI')) ?? '';
    const index = url.slice(LINK_PREFIX.length);
    if (!url.startsWith(LINK_PREFIX) || !/^\d{1,6}$/.test(index)) return [];
    const [left = 0, bottom = 0, right = 0, top = 0] = asList(
      this.#file.resolveEntry(annotation, 'Rect'),
    ).map((coordinate) => Math.min(LENGTH_MAX, Math.max(0, asNumber(coordinate) || 0)));
    return [{ index: Number(index), rectangle: [left, bottom, right, top] }];
  }

  #readContent(contents: ImportedValue): Uint8Array {
    const isStream = hasKind(contents, 'ref') && this.#file.getObject(contents.ref).stream !== null;
    const parts = asList(isStream ? contents : this.#file.resolve(contents)).map((part) => {
      if (!hasKind(part, 'ref')) throw new SyntaxError('no content');
      const { value, stream } = this.#file.getObject(part.ref);
      if (stream === null) throw new SyntaxError('no content');
      const filters = asList(this.#file.resolveEntry(value, 'Filter')).map(asName);
      if (filters.length === 0) return stream;
      if (filters.join() !== 'FlateDecode') throw new SyntaxError('unknown content filter');
      return inflateSync(stream, { maxOutputLength: CONTENT_BYTES_MAX });
    });
    const content = Buffer.concat(parts.flatMap((part) => [part, Buffer.from('\n')]));
    this.#contentBytes += content.length;
    if (this.#contentBytes > CONTENT_BYTES_MAX) throw new SyntaxError('too much content');
    return content;
  }

  #copyObject(number: number): void {
    if (this.#objects.size >= OBJECTS_MAX) throw new SyntaxError('too many objects');
    const { value, stream } = this.#file.getObject(number);
    this.#objects.set(number, {
      number,
      value: this.#sanitise(value, { isStream: stream !== null }),
      stream,
    });
  }

  /** Removes unsafe entries and queues the referenced objects. */
  #sanitise(value: ImportedValue, { isStream = false } = {}): ImportedValue {
    if (value === null || typeof value !== 'object') return value;
    if ('ref' in value) {
      if (!this.#seen.has(value.ref)) {
        this.#seen.add(value.ref);
        this.#pending.push(value.ref);
      }
      return value;
    }
    if ('list' in value) return { list: value.list.map((item) => this.#sanitise(item)) };
    if (!('entries' in value)) return value;
    const entries = value.entries.filter(
      ([key]) => !DROPPED_KEYS.has(key) && !(isStream && DROPPED_STREAM_KEYS.has(key)),
    );
    return { entries: entries.map(([key, entry]) => [key, this.#sanitise(entry)] as const) };
  }
}
