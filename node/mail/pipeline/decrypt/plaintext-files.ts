/**
 * Turns decrypted content into attachments that no mail client shows as part of the message, or quotes in a reply.
 *
 * `Content-Disposition: attachment` is not enough. Mutt quotes every text part. Thunderbird, depending on its settings, shows and
 * quotes attached texts, images and messages, and guesses the type of `application/octet-stream` from the file name. It does not
 * guess for a subtype that it does not know, while the system still opens the file by its extension.
 */

import { lookup } from 'mrmime';
import { getFileName, isWinmail } from '#domain/formats/mime/attachment.ts';
import { decodeBodyText } from '#domain/formats/mime/body-text.ts';
import { concatChunks, isAscii, utf8Bytes } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { DECRYPTED_TEXT_STEM } from '#domain/mail/structure/decrypted-text.ts';
import { isHtml } from '#domain/mail/structure/text-parts.ts';
import type { MailContent } from '#node/mail/pipeline/content/content.ts';
import { isTextFile } from '#node/mail/pipeline/content/protected-part.ts';
import { fileEntity } from './bare-entities.ts';
import { isBlank } from './part-list.ts';

const INERT_TYPE = 'application/x-octet-stream';
/** Types that no client renders. They are kept, because some phones choose the app by the type. */
const KEPT_TYPES =
  /^(?:(?:audio|video)\/.*|application\/(?:pdf|zip|gzip|msword|pgp-keys|pkix-cert|vnd\.(?:ms-excel|ms-powerpoint|openxml.*|oasis.*)))$/;
/** Editors and browsers take the charset of a file from it. */
const BYTE_ORDER_MARK = '\ufeff';
/** The file opens in a browser, which unlike a mail client would run scripts and load remote content. */
const CONTENT_POLICY =
  '<meta http-equiv="Content-Security-Policy" ' +
  `content="default-src 'none'; style-src 'unsafe-inline'; img-src data:; form-action 'none'; base-uri 'none'">\r\n`;
/** A text is converted in memory. A larger one is attached as it is. */
const CONVERTED_BYTES_MAX = 16 * 1024 * 1024;

export interface PlaintextFile {
  readonly name: string;
  /** It was the text of a message, or a whole message, rather than a file. */
  readonly isMessage: boolean;
  /** The MIME entity. */
  readonly chunks: Iterable<Uint8Array>;
}

/** `usedNames` collects the generated names, so that each occurs once in a message. */
export function toPlaintextFiles(content: MailContent, usedNames: Set<string>): PlaintextFile[] {
  const { octets, entity: root } = content;
  const generateName = (stem: string, extension: string): string => {
    let name = `${stem}.${extension}`;
    for (let number = 2; usedNames.has(name); number++) name = `${stem}-${number}.${extension}`;
    usedNames.add(name);
    return name;
  };

  function toFile(entity: MimeEntity): PlaintextFile {
    const type = entity.contentType.value;
    const ownName = getFileName(entity);
    const body = decodedBody(octets, entity);
    if (/^message\/(?:rfc822|global)$/.test(type)) {
      const name = /\.eml$/i.test(ownName) ? ownName : generateName(DECRYPTED_TEXT_STEM, 'eml');
      return { name, isMessage: true, chunks: fileEntity(name, body, INERT_TYPE) };
    }
    if ((type === 'text/plain' || isHtml(entity)) && !isTextFile(entity)) {
      const isConverted = entity.end - entity.bodyStart <= CONVERTED_BYTES_MAX;
      const name = generateName(DECRYPTED_TEXT_STEM, isHtml(entity) && isConverted ? 'html' : 'txt');
      const text = isConverted ? [toTextFile({ octets, entity })] : body;
      return { name, isMessage: true, chunks: fileEntity(name, text, INERT_TYPE) };
    }
    const baseName = ownName || generateName('decrypted-file', guessExtension(type));
    const name = isWinmail(entity) ? `${baseName}.bin` : baseName;
    const keptType = [type, lookup(name) ?? ''].find((candidate) => KEPT_TYPES.test(candidate));
    return { name, isMessage: false, chunks: fileEntity(name, body, keptType ?? INERT_TYPE) };
  }

  return listLeaves(root)
    .filter((entity) => entity === root || !isBlank({ octets, entity }))
    .map(toFile);
}

const listLeaves = (entity: MimeEntity): MimeEntity[] =>
  entity.children.length > 0 && entity.contentType.value.startsWith('multipart/')
    ? entity.children.flatMap(listLeaves)
    : [entity];

const guessExtension = (type: string): string =>
  ['ics', 'png', 'jpg', 'gif', 'pdf'].find((extension) => lookup(extension) === type) ??
  (/^(?:text|multipart)\//.test(type) ? 'txt' : 'bin');

function toTextFile({ octets, entity }: MailContent): Uint8Array {
  const charset = entity.contentType.parameters.get('charset') ?? '';
  const text = decodeBodyText(concatChunks(decodedBody(octets, entity)), charset, isHtml(entity));
  if (isHtml(entity)) return utf8Bytes(BYTE_ORDER_MARK + CONTENT_POLICY + text);
  // A virus scanner may look for its signature at the very start.
  return utf8Bytes(isAscii(text) ? text : BYTE_ORDER_MARK + text);
}
