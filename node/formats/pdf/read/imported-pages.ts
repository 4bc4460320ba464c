/**
 * Pages from another renderer, reduced to their drawing resources and structure, without active content. They are
 * passed from the `render` process to `protect`, so numbers stay in their written form and dictionaries are lists of
 * pairs.
 */
import { z } from 'zod';

export type ImportedValue =
  | null
  | boolean
  | { readonly numeral: string }
  | { readonly name: string }
  | { readonly text: Uint8Array }
  | { readonly ref: number }
  | { readonly list: readonly ImportedValue[] }
  | { readonly entries: readonly (readonly [string, ImportedValue])[] };

/** An indirect object. `stream` is still encoded. */
export interface ImportedObject {
  readonly number: number;
  readonly value: ImportedValue;
  readonly stream: Uint8Array | null;
}

/** The printed page's links are numbered under a name that never resolves (RFC 6761 §6.4). */
export const LINK_PREFIX = 'http://link.invalid/';

/** The area of a link. Only its number is imported, never a URL. */
export interface ImportedLink {
  readonly index: number;
  /** Left, bottom, right, top. */
  readonly rectangle: readonly [number, number, number, number];
}

export interface ImportedPage {
  /** In points, its lower left corner at the origin. */
  readonly width: number;
  readonly height: number;
  readonly resources: ImportedValue;
  /** Drawing operators, decoded. */
  readonly content: Uint8Array;
  readonly links: readonly ImportedLink[];
}

/** A marked-content sequence on a page. `mark` is its MCID. */
export interface ImportedMark {
  readonly page: number;
  readonly mark: number;
}

export interface ImportedNode {
  readonly tag: string;
  /** The alternative text. */
  readonly alt: string | null;
  readonly kids: readonly (ImportedNode | ImportedMark)[];
}

export interface ImportedPages {
  readonly pages: readonly ImportedPage[];
  /** All objects reachable from the resources. */
  readonly objects: readonly ImportedObject[];
  /** In reading order. */
  readonly structure: readonly ImportedNode[];
}

/** A number as PDF writes it (ISO 32000-2 §7.3.3). */
export const NUMERAL = /^[+-]?(?:\d{1,12}(?:\.\d{0,12})?|\.\d{1,12})$/;
/** More than any real page has. The parent tree needs a slot for each. */
export const MARK_MAX = 200_000;
/** In points. */
export const LENGTH_MAX = 100_000;

const octets = z.instanceof(Uint8Array);
const length = z.number().min(0).max(LENGTH_MAX);
const value: z.ZodType<ImportedValue> = z.lazy(() =>
  z.union([
    z.null(),
    z.boolean(),
    z.strictObject({ numeral: z.string().regex(NUMERAL) }),
    z.strictObject({ name: z.string().max(500) }),
    z.strictObject({ text: octets }),
    z.strictObject({ ref: z.number().int().positive() }),
    z.strictObject({ list: z.array(value) }),
    z.strictObject({ entries: z.array(z.tuple([z.string().max(500), value])) }),
  ]),
);
const node: z.ZodType<ImportedNode> = z.lazy(() =>
  z.strictObject({
    tag: z.string().max(100),
    alt: z.string().nullable(),
    kids: z.array(
      z.union([
        z.strictObject({
          page: z.number().int().nonnegative(),
          mark: z.number().int().nonnegative().max(MARK_MAX),
        }),
        node,
      ]),
    ),
  }),
);

export const importedPagesSchema: z.ZodType<ImportedPages> = z.strictObject({
  pages: z.array(
    z.strictObject({
      width: z.number().positive(),
      height: z.number().positive(),
      resources: value,
      content: octets,
      links: z.array(
        z.strictObject({
          index: z.number().int().nonnegative(),
          rectangle: z.tuple([length, length, length, length]),
        }),
      ),
    }),
  ),
  objects: z.array(z.strictObject({ number: z.number().int().positive(), value, stream: octets.nullable() })),
  structure: z.array(node),
});
