/** Embeds a file in a PDF (ISO 32000-2 §7.11.4) as an associated file with a name and a type (§14.13). Its content is streamed. */
import { Buffer } from 'node:buffer';
import type { AttachedFile } from './attach.ts';
import type { PdfFile } from './write/pdf-file.ts';
import { name, type PdfRef } from './write/values.ts';

/** Types that compress well. They are deflated if small enough to buffer. */
const COMPRESSIBLE_TYPE = /^(?:text\/|message\/|application\/(?:json|xml|rtf|postscript))|[+/]xml$/;
const DEFLATED_BYTES_MAX = 2_000_000;

/** Writes the file and returns a reference to its file specification. */
export function* writeAttachment(file: PdfFile, attached: AttachedFile): Generator<Uint8Array, PdfRef> {
  const content = file.reserve();
  const parameters = file.reserve();
  // The stream dictionary is not encrypted, so even the type is kept out of it.
  const Subtype = file.add(name(safeMediaType(attached.type)));
  const dictionary = { Type: name('EmbeddedFile'), Subtype, Params: parameters };
  let sizeBytes: number;
  if (COMPRESSIBLE_TYPE.test(attached.type) && attached.sizeBytes <= DEFLATED_BYTES_MAX) {
    const data = Buffer.concat([...attached.content()].map((chunk) => Uint8Array.from(chunk)));
    sizeBytes = data.length;
    file.stream(content, dictionary, data);
  } else {
    sizeBytes = yield* file.longStream(content, dictionary, attached.content());
  }
  file.put(parameters, { Size: sizeBytes });
  yield* file.take();
  return addFileSpecification(file, content, attached);
}

/** `content` is the embedded file's stream. */
export function addFileSpecification(
  file: PdfFile,
  content: PdfRef,
  attached: Pick<AttachedFile, 'name' | 'relationship'>,
): PdfRef {
  return file.add({
    Type: name('Filespec'),
    F: asciiName(attached.name),
    UF: attached.name,
    EF: { F: content, UF: content },
    AFRelationship: name(attached.relationship),
  });
}

const safeMediaType = (type: string): string =>
  /^[\w.+-]+\/[\w.+-]+$/.test(type) ? type : 'application/octet-stream';

/** For readers that support only the legacy F entry. */
const asciiName = (text: string): string =>
  text
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .replace(/[^\x20-\x7e]/g, '_');
