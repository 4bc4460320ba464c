/** The logical structure of a tagged PDF (ISO 32000-2 §14.7): headings, paragraphs, tables and their reading order. */
import type { PdfFile } from './pdf-file.ts';
import { name, type PdfDictionary, type PdfRef, type PdfValue } from './values.ts';

/** The tags for content, which screen readers understand. */
export const CONTENT_TAGS = [
  'Document',
  'Part',
  'Sect',
  'Div',
  'Aside',
  'BlockQuote',
  'P',
  'Span',
  'H1',
  'H2',
  'H3',
  'H4',
  'H5',
  'H6',
  'L',
  'LI',
  'Lbl',
  'LBody',
  'Table',
  'TR',
  'TH',
  'TD',
  'Caption',
  'Code',
  'Figure',
] as const;

export type Tag = (typeof CONTENT_TAGS)[number] | 'Link';

interface Leaf {
  readonly page: number;
  /** The marked-content identifier (MCID). */
  readonly mark: number;
  /** The form that contains the mark, if it is not in the page's own content. */
  readonly form?: TaggedForm;
}

interface Annotation {
  readonly page: number;
  readonly annotation: PdfRef;
  /** Its key in the parent tree. */
  readonly key: number;
}

/** A form XObject (§8.10) with its own marked content. */
export interface TaggedForm {
  readonly ref: PdfRef;
  /** Its key in the parent tree. */
  readonly key: number;
}

/** Forms are written before pages and annotations are counted, so their parent tree keys start well above those. */
const FIRST_FORM_KEY = 10_000_000;
export const formKey = (index: number): number => FIRST_FORM_KEY + index;

export class StructureNode {
  readonly tag: Tag;
  readonly kids: (StructureNode | Leaf | Annotation)[] = [];
  /** The alternative text. */
  alt: string | null = null;
  attributes: PdfDictionary | null = null;

  constructor(tag: Tag) {
    this.tag = tag;
  }

  add(tag: Tag): StructureNode {
    const node = new StructureNode(tag);
    this.kids.push(node);
    return node;
  }
}

/** Writes the tree and returns its root. In the parent tree, pages come first, then annotations. */
export function writeStructure(file: PdfFile, root: StructureNode, pages: readonly PdfRef[]): PdfRef {
  const treeRoot = file.reserve();
  const marks: PdfRef[][] = pages.map(() => []);
  const annotations: [key: number, parent: PdfRef][] = [];
  const forms = new Map<TaggedForm, PdfRef[]>();
  const addMark = (leaf: Leaf, ref: PdfRef): PdfDictionary => {
    const { page, mark, form } = leaf;
    const parents = form === undefined ? marks[page]! : (forms.get(form) ?? []);
    if (form !== undefined) forms.set(form, parents);
    parents[mark] = ref;
    return { Type: name('MCR'), Pg: pages[page]!, Stm: form?.ref, MCID: mark };
  };
  const write = (node: StructureNode, parent: PdfRef): PdfRef => {
    const ref = file.reserve();
    const kids: PdfValue[] = [];
    for (const kid of node.kids) {
      if (kid instanceof StructureNode) {
        kids.push(write(kid, ref));
      } else if ('annotation' in kid) {
        annotations.push([kid.key, ref]);
        kids.push({ Type: name('OBJR'), Obj: kid.annotation, Pg: pages[kid.page]! });
      } else {
        kids.push(addMark(kid, ref));
      }
    }
    file.put(ref, {
      Type: name('StructElem'),
      S: name(node.tag),
      P: parent,
      K: kids,
      Alt: node.alt ?? undefined,
      A: node.attributes ?? undefined,
    });
    return ref;
  };
  const top = write(root, treeRoot);
  const parentTreeEntries = [
    ...marks.flatMap((refs, page): PdfValue[] => [page, file.add(refs)]),
    ...annotations.sort(([a], [b]) => a - b).flat(),
    ...[...forms]
      .sort(([a], [b]) => a.key - b.key)
      .flatMap(([{ key }, refs]): PdfValue[] => [key, file.add(Array.from(refs, (ref) => ref ?? null))]),
  ];
  file.put(treeRoot, {
    Type: name('StructTreeRoot'),
    K: top,
    ParentTree: { Nums: parentTreeEntries },
    ParentTreeNextKey: formKey(forms.size),
  });
  return treeRoot;
}
