/** Mail clients disagree about the name of a file when its header fields conflict or are malformed. Rules see every reading. Pure. */
import { decodeEncodedWords, decodeLikeOthers } from '#domain/formats/mime/encoded-word.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { parseParameterised } from '#domain/formats/mime/parameters.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';

const DOCUMENT_TYPES = new Map([
  ['.pdf', 'application/pdf'],
  ['.zip', 'application/zip'],
  ['.csv', 'text/csv'],
  ['.doc', 'application/msword'],
  ['.xls', 'application/vnd.ms-excel'],
  ['.ppt', 'application/vnd.ms-powerpoint'],
  ['.docx', 'application/vnd.openxmlformats-officedocument.wordprocessingml.document'],
  ['.xlsx', 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet'],
  ['.pptx', 'application/vnd.openxmlformats-officedocument.presentationml.presentation'],
  ['.odt', 'application/vnd.oasis.opendocument.text'],
  ['.ods', 'application/vnd.oasis.opendocument.spreadsheet'],
  ['.odp', 'application/vnd.oasis.opendocument.presentation'],
]);
const DOCUMENT_EXTENSIONS = new Map([...DOCUMENT_TYPES].map(([extension, type]) => [type, extension]));

/** Many applications send every file as `application/octet-stream`; clients then go by the extension. */
export const documentType = (name: string): string | undefined => DOCUMENT_TYPES.get(extensionOf(name));

/** With its dot; clients add it to a name that has none. Empty if the type does not tell. */
export function typeExtension({ contentType }: MimeEntity): string {
  const subtype = /^(?:application|image|text)\/(?!html)([a-z]{3,4})$/.exec(contentType.value)?.[1];
  return subtype ? `.${subtype}` : (DOCUMENT_EXTENSIONS.get(contentType.value) ?? '');
}

const extensionOf = (name: string): string =>
  /\.[a-z][a-z\d]{0,4}$|\.7z$/i.exec(name)?.[0].toLowerCase() ?? '';

/** The names that a client may give the file instead of `shown`, if they have another extension. */
export function otherNames(entity: MimeEntity, shown: string): string[] {
  const given = ['content-disposition', 'content-type'].flatMap((field) => {
    const { parameters } = parseParameterised(repaired(firstValue(entity.header, field) ?? ''));
    return ['filename', 'name'].flatMap((key) => parameters.get(key) ?? []);
  });
  if (given.join('') === '')
    given.push(
      ...['content-description', 'content-location'].flatMap((key) => firstValue(entity.header, key) ?? []),
    );
  const names = given.map((text) => {
    // Windows drops trailing dots and spaces.
    const name = decodeEncodedWords(text, decodeLikeOthers).replace(/^'|['. ]{1,9}$/g, '');
    return name === '' || extensionOf(name) !== '' ? name : `${name}${typeExtension(entity)}`;
  });
  return [...new Set(names)].filter((name) => !['', extensionOf(shown)].includes(extensionOf(name)));
}

/** Scripts omit the semicolon before the name, or number its RFC 2231 sections from 1. */
function repaired(field: string): string {
  const separated = field.replace(/^([^;="]*?)\b(?=(?:file)?name[*=])/i, '$1;');
  if (/name\*0/i.test(separated)) return separated;
  return separated.replace(/(?<=name\*)\d{1,3}/gi, (section) => `${Number(section) - 1}`);
}
