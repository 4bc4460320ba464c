/**
 * Builds one PDF document: pages, shared resources, tags, bookmarks and attachment entries. `finish` writes it.
 *
 * It cannot contain scripts, form fields other than a signature, or any action other than its painters' links.
 */
import { randomBytes } from 'node:crypto';
import { memoised } from '#domain/kernel/memoised.ts';
import { isTransposed } from './image/exif-orientation.ts';
import type { PdfImage } from './image/image.ts';
import { PageFlow, type PageFormat } from './layout/page-flow.ts';
import { Painter, type Resources } from './layout/painter.ts';
import { DocumentFont } from './text/document-font.ts';
import type { Typeface } from './text/typeface.ts';
import { type DocumentMetadata, metadataXml } from './write/metadata.ts';
import { type Bookmark, writeOutline } from './write/outline.ts';
import type { PdfFile } from './write/pdf-file.ts';
import { formKey, StructureNode, type TaggedForm, writeStructure } from './write/structure.ts';
import { name, type PdfDictionary, type PdfRef, type PdfValue } from './write/values.ts';

export class PdfDocument implements Resources {
  readonly flow: PageFlow;
  readonly structure = new StructureNode('Document');
  readonly bookmarks: Bookmark[] = [];
  readonly #file: PdfFile;
  readonly #format: PageFormat;
  readonly #fonts = new Map<Typeface, DocumentFont>();
  readonly #images = new Map<PdfImage, { resource: string; ref: PdfRef }>();
  #forms = 0;

  constructor(file: PdfFile, format: PageFormat) {
    this.#file = file;
    this.#format = format;
    this.flow = new PageFlow(format, (page) => new Painter(page, format.height, this));
  }

  getFont(face: Typeface): DocumentFont {
    const resource = `F${this.#fonts.size + 1}`;
    return memoised(this.#fonts, face, () => new DocumentFont(face, resource, this.#file.reserve()));
  }

  getImage(image: PdfImage): { resource: string; ref: PdfRef } {
    const resource = `I${this.#images.size + 1}`;
    return memoised(this.#images, image, () => ({ resource, ref: this.#writeImage(image) }));
  }

  /** Adds a form XObject, to be drawn with `Painter.form`. `box` is in the form's own coordinates. */
  addForm(
    content: Uint8Array,
    box: readonly [number, number],
    resources: PdfRef,
  ): TaggedForm & { readonly resource: string } {
    const key = formKey(this.#forms);
    this.#forms += 1;
    const dictionary = {
      Type: name('XObject'),
      Subtype: name('Form'),
      BBox: [0, 0, ...box],
      Resources: resources,
      StructParents: key,
    };
    return { ref: this.#file.addStream(dictionary, content), key, resource: `P${this.#forms}` };
  }

  /**
   * Writes the remaining objects and returns the last chunks of the file. `attachments` are file specifications by name.
   * `signature` is a signature dictionary, which gets an invisible field.
   */
  finish(info: DocumentMetadata, attachments: ReadonlyMap<string, PdfRef>, signature?: PdfRef): Uint8Array[] {
    const file = this.#file;
    const signatureField = signature && file.reserve();
    const pages = this.#writePages(signatureField);
    if (signatureField) file.put(signatureField, buildSignatureField(signature, pages.refs[0]!));
    [...this.#fonts.values()].forEach((font, i) => {
      font.embed(file, subsetTag(i));
    });
    const names = [...attachments.keys()].sort((a, b) => (a < b ? -1 : 1));
    const metadata = file.addStream({ Type: name('Metadata'), Subtype: name('XML') }, metadataXml(info));
    const root = file.add({
      Type: name('Catalog'),
      Pages: pages.tree,
      Lang: info.language,
      MarkInfo: { Marked: true },
      StructTreeRoot: writeStructure(file, this.structure, pages.refs),
      Outlines: writeOutline(file, this.bookmarks, pages.refs, this.#format.height),
      PageMode: name(attachments.size > 0 ? 'UseAttachments' : 'UseNone'),
      ViewerPreferences: { DisplayDocTitle: true },
      Metadata: metadata,
      Names: attachments.size > 0 ? { EmbeddedFiles: nameTree(names, attachments) } : undefined,
      AF: attachments.size > 0 ? [...attachments.values()] : undefined,
      AcroForm: signatureField && { Fields: [signatureField], SigFlags: 3 }, // Signed, and to be saved only by appending.
    });
    return file.end(root, { Title: info.title, Author: info.author, Producer: 'Sealgate' });
  }

  #writePages(signatureField: PdfRef | undefined): { tree: PdfRef; refs: PdfRef[] } {
    const { width, height } = this.#format;
    const tree = this.#file.reserve();
    const { painters } = this.flow;
    const refs = painters.map(() => this.#file.reserve());
    let key = painters.length; // In the parent tree, annotations follow the pages.
    painters.forEach((painter, page) => {
      const annotations = painter.links.map(({ node, area, url }) => {
        const top = height - area.y;
        const annotation = this.#file.add({
          Type: name('Annot'),
          Subtype: name('Link'),
          Rect: [area.x, top - area.height, area.x + area.width, top],
          Border: [0, 0, 0],
          F: 4, // Printed with the page.
          Contents: node.alt ?? url,
          A: { S: name('URI'), URI: requireAsciiUrl(url) },
          StructParent: key,
        });
        node.kids.push({ page, annotation, key });
        key += 1;
        return annotation;
      });
      if (signatureField && page === 0) annotations.push(signatureField);
      this.#file.put(refs[page]!, {
        Type: name('Page'),
        Parent: tree,
        MediaBox: [0, 0, width, height],
        Contents: this.#file.addStream({}, painter.content()),
        Resources: { Font: Object.fromEntries(painter.fonts), XObject: Object.fromEntries(painter.images) },
        StructParents: page,
        Tabs: name('S'),
        Annots: annotations.length > 0 ? annotations : undefined,
      });
    });
    this.#file.put(tree, { Type: name('Pages'), Kids: refs, Count: refs.length });
    return { tree, refs };
  }

  #writeImage(image: PdfImage): PdfRef {
    const { width, height } = image;
    const [Width, Height] = isTransposed(image.orientation) ? [height, width] : [width, height];
    const common = { Type: name('XObject'), Subtype: name('Image'), Width, Height };
    let SMask: PdfRef | undefined;
    if (image.mask !== null) {
      const mask = { ...common, ColorSpace: name('DeviceGray'), BitsPerComponent: 8 };
      SMask = this.#file.addStream(mask, image.mask);
    }
    // A palette is a string, which would need separate encryption inside the stream's dictionary.
    const { ColorSpace } = image.dictionary;
    const space = Array.isArray(ColorSpace) ? this.#file.add(ColorSpace) : ColorSpace;
    const dictionary = { ...common, ...image.dictionary, ColorSpace: space, SMask };
    return this.#file.addStream(dictionary, image.octets, { deflate: image.deflate });
  }
}

/** ISO 32000-2 §12.7.5.5: a field and its widget in one dictionary. An empty rectangle makes it invisible. */
function buildSignatureField(signature: PdfRef, page: PdfRef): PdfDictionary {
  return {
    Type: name('Annot'),
    Subtype: name('Widget'),
    FT: name('Sig'),
    T: 'Signature',
    V: signature,
    P: page,
    Rect: [0, 0, 0, 0],
    F: 132, // Printed with the page, and locked.
  };
}

/** One leaf is enough for the thousand parts that a message may have. */
function nameTree(names: readonly string[], specifications: ReadonlyMap<string, PdfRef>): PdfDictionary {
  return { Names: names.flatMap((key): PdfValue[] => [key, specifications.get(key)!]) };
}

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';

/** ISO 32000-2 §9.9.2: six letters. They differ between documents, so that merging files does not confuse two subsets. */
function subsetTag(index: number): string {
  const numbers = [...randomBytes(4), Math.floor(index / ALPHABET.length), index];
  return numbers.map((number) => ALPHABET[number % ALPHABET.length]).join('');
}

function requireAsciiUrl(address: string): string {
  if (!/^[\x21-\x7e]+$/.test(address)) throw new Error('a link must be ASCII without spaces');
  return address;
}
