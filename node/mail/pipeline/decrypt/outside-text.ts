/**
 * Finds text that lies beside the protected data of a layer, and would be lost with that layer. Relays that do not understand
 * MIME put their disclaimers there. Texts have one character per byte.
 */

import { attachFiles } from '#domain/formats/mime/attach-files.ts';
import { concatChunks, latin1Text, readBodyLines } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type MailContent, parseContent } from '#node/mail/pipeline/content/content.ts';
import { readDecodedHead } from '#node/mail/pipeline/content/protected-part.ts';
import type { UnwrapContext } from './layer.ts';

/** The ends of a body show whether all of it has to be read. */
const EDGE_BYTES = 128;
const BASE64_LINE = /^[A-Za-z0-9+/]*={0,2}$/;

/** Call it for each entity that is replaced by its content. The preamble is not kept: it only announces the format. */
export function collectOutsideText(
  wrapper: MailContent,
  { unprotectedTexts }: Pick<UnwrapContext, 'unprotectedTexts'>,
): void {
  for (const text of findOutsideTexts(wrapper)) if (/[^\0- .]/.test(text)) unprotectedTexts.add(text);
}

function findOutsideTexts(wrapper: MailContent): string[] {
  const { octets, entity } = wrapper;
  const { contentType, children, epilogueStart, end } = entity;
  const [first, second] = children;
  if (!first) return findTextBesideData(wrapper);
  const closing = `--${contentType.parameters.get('boundary')}--`;
  const texts = [latin1Text(octets.slice(epilogueStart, end)).replaceAll(closing, '')];
  if (second && /^multipart\/(?:signed|encrypted)$/.test(contentType.value))
    texts.unshift(...findTextBesideData({ octets, entity: second }));
  if (contentType.value === 'multipart/encrypted')
    texts.unshift(decodeText({ octets, entity: first }).replace(/^[ \t]*(?:Version|Comment):.*/gim, ''));
  return texts;
}

const decodeText = ({ octets, entity }: MailContent): string =>
  latin1Text(concatChunks(decodedBody(octets, entity)));

function findTextBesideData(part: MailContent): string[] {
  const { octets, entity } = part;
  const { bodyStart, end, encoding } = entity;
  const tail = latin1Text(octets.slice(Math.max(bodyStart, end - EDGE_BYTES), end)).trimEnd();
  if (encoding === 'base64' && !/^[A-Za-z0-9+/\r\n]+[=\r\n]*$/.test(tail)) {
    const appended = findTextAfterBase64(part);
    if (appended !== '') return [appended];
  }
  const head = readDecodedHead(part, EDGE_BYTES);
  const isBinary = /[\0-\x08]/.test(head);
  const isOnlyArmour = head.trimStart().startsWith('-----BEGIN PGP ') && /-----END PGP \w+-----$/.test(tail);
  return isBinary || isOnlyArmour ? [] : findTextAroundArmour(decodeText(part));
}

function findTextAfterBase64({ octets, entity }: MailContent): string {
  const lines: string[] = [];
  let isEnded = false;
  for (const line of readBodyLines(octets.chunks(entity.bodyStart, entity.end))) {
    const isText = isEnded ? /[^=\s]/.test(line) : !BASE64_LINE.test(line.trim());
    if (isText || lines.length > 0) lines.push(line);
    isEnded ||= line.includes('=');
  }
  return lines.join('\r\n');
}

function findTextAroundArmour(text: string): string[] {
  const start = text.search(/^-----BEGIN PGP \w+-----/m);
  const end = start < 0 ? null : /-----END PGP \w+-----/.exec(text.slice(start));
  return end ? [text.slice(0, start), text.slice(start + end.index + end[0].length)] : [];
}

/** Attaches the texts as a file that no client shows inline. Returns null if the result exceeds the MIME limits. */
export function withOutsideText(message: MailContent, texts: ReadonlySet<string>): MailContent | null {
  if (texts.size === 0) return message;
  const octets = Buffer.from([...texts].join('\r\n'), 'latin1');
  const file = { name: 'unprotected-text.txt', mediaType: 'application/octet-stream', octets };
  const result = parseContent(attachFiles(message.octets, message.entity, [file], newBoundary));
  return result && { ...message, ...result, outsideText: true };
}
