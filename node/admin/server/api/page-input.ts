/** The input of every procedure that returns one page of a long list. */
import { z } from 'zod';

const SEARCH_CHARS_MAX = 320; // The longest address.
export const PAGE_ROWS_MAX = 2_000; // The chunk size in which the UI exports a list.

/** `fields` are the sortable row fields. A `-` prefix means descending order. */
export const orderInput = <const Field extends string>(...fields: Field[]) =>
  z.enum(fields.flatMap((field) => [field, `-${field}`])).optional();

const PAGE_FIELDS = {
  search: z.string().trim().max(SEARCH_CHARS_MAX).default(''),
  page: z.number().int().min(0).max(1_000_000).default(0),
  pageRows: z.number().int().min(1).max(PAGE_ROWS_MAX).default(25),
};

export function pageInput<const Field extends string>(...fields: Field[]) {
  return { ...PAGE_FIELDS, order: orderInput(...fields) };
}
