/** Reads the structure tree of a PDF that Chromium printed (ISO 32000-2 §14.7). Only tags and alternative texts are kept. */

import { type ImportedMark, type ImportedNode, type ImportedValue, MARK_MAX } from './imported-pages.ts';
import {
  asList,
  asName,
  asNumber,
  decodeTextString,
  getEntry,
  hasKind,
  type PdfObjects,
} from './pdf-objects.ts';

/** Messages nest tables 60 deep, each with rows and cells. */
const DEPTH_MAX = 300;
const NODES_MAX = 200_000;

/** `pages` maps object numbers to page indexes. Returns an empty list if there is no structure tree. */
export function readStructure(
  file: PdfObjects,
  root: ImportedValue,
  pages: ReadonlyMap<number, number>,
): ImportedNode[] {
  let nodeCount = 0;

  const readKids = (
    element: ImportedValue,
    parentPage: number | undefined,
    depth: number,
  ): ImportedNode['kids'] => {
    if (depth > DEPTH_MAX) return [];
    const elementPage = findPageIndex(getEntry(element, 'Pg'), pages) ?? parentPage;
    return asList(file.resolveEntry(element, 'K')).flatMap((item): (ImportedNode | ImportedMark)[] => {
      const kid = file.resolve(item);
      if (kid === null || typeof kid !== 'object') return [];
      if ('numeral' in kid) return readMark(kid, elementPage);
      const type = asName(getEntry(kid, 'Type'));
      if (type === 'OBJR') return []; // Links are dropped.
      if (type === 'MCR')
        return readMark(
          file.resolveEntry(kid, 'MCID'),
          findPageIndex(getEntry(kid, 'Pg'), pages) ?? elementPage,
        );
      nodeCount += 1;
      if (nodeCount > NODES_MAX) throw new SyntaxError('too many tags');
      const alt = file.resolveEntry(kid, 'Alt');
      const tag = asName(file.resolveEntry(kid, 'S'));
      return [{ tag, alt: decodeTextString(alt), kids: readKids(kid, elementPage, depth + 1) }];
    });
  };

  return readKids(file.resolve(root), undefined, 0).filter((kid) => 'kids' in kid);
}

function readMark(kid: ImportedValue, page: number | undefined): ImportedMark[] {
  const mark = asNumber(kid);
  const isValid = Number.isSafeInteger(mark) && mark >= 0 && mark <= MARK_MAX;
  return page !== undefined && isValid ? [{ page, mark }] : [];
}

function findPageIndex(value: ImportedValue, pages: ReadonlyMap<number, number>): number | undefined {
  return hasKind(value, 'ref') ? pages.get(value.ref) : undefined;
}
