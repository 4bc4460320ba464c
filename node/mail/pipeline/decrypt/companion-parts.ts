/**
 * Joins parts that belong together after each was decrypted separately. Clients without PGP/MIME send a file's signature, and
 * the HTML form of the text, as attachments of their own.
 */

import { getFileName } from '#domain/formats/mime/attachment.ts';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { multipart } from '#domain/formats/mime/compose.ts';
import { structuredField } from '#domain/formats/mime/header.ts';
import { replayableOctets } from '#domain/formats/mime/octets.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { detectTextCharset } from '#domain/mail/structure/bare-text.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type MailContent, parseContentChunks } from '#node/mail/pipeline/content/content.ts';
import { fileEntity } from './bare-entities.ts';
import type { UnwrapContext } from './layer.ts';
import { verifyPgpFileSignature } from './openpgp.ts';
import type { UnwrappedItem } from './part-edits.ts';
import type { Part } from './part-list.ts';

const SIGNATURE_BYTES_MAX = 16 * 1024; // A signature is below 2 KB.
/** The name that PGP Partitioned gives to the HTML form of the text. */
const PARTITIONED_HTML_NAME = /^PGPexch\.html?$/i;

/** A part that has become another item's `companion` is no longer an item itself. */
export async function joinCompanions(
  mail: MailContent,
  parts: readonly Part[],
  items: readonly UnwrappedItem[],
  context: UnwrapContext,
): Promise<UnwrappedItem[]> {
  const joined: UnwrappedItem[] = [];
  for (const item of items) {
    const withCompanion =
      item.part.kind === 'file'
        ? await withDetachedSignature(item, mail, parts, context)
        : withHtmlAlternative(item, items, context);
    joined.push(withCompanion ?? item);
  }
  const companions = new Set(joined.map(({ companion }) => companion));
  return joined.filter(({ part }) => !companions.has(part));
}

/**
 * Proton Mail and Enigmail send `offer.pdf.pgp` with `offer.pdf.sig`, which covers the decrypted file. Any other signature of
 * that name stays unchecked: it may be a third party's, or cover the ciphertext.
 */
async function withDetachedSignature(
  item: UnwrappedItem,
  { octets }: MailContent,
  parts: readonly Part[],
  context: UnwrapContext,
): Promise<UnwrappedItem | null> {
  const { content: file } = item;
  if (file === null) return null;
  const name = `${getFileName(file.entity)}.sig`;
  const companion = parts.find(
    ({ kind, entity }) => (kind === 'unprocessed' || kind === 'ordinary') && getFileName(entity) === name,
  );
  if (!companion || companion.entity.end - companion.entity.bodyStart > SIGNATURE_BYTES_MAX) return null;
  const signature = concatChunks(decodedBody(octets, companion.entity));
  const signed = replayableOctets(() => decodedBody(file.octets, file.entity));
  const layer = await verifyPgpFileSignature(signed, signature, context);
  if (layer.kind !== 'signed' || layer.outcome !== 'valid') return null;
  const content = combine('multipart/mixed', [file.octets.chunks(), fileEntity(name, [signature])], context);
  return content && { ...item, layers: [...item.layers, layer], content, companion };
}

/** A mail client shows the HTML instead of the text, so the sender must have signed both inside the encryption. */
function withHtmlAlternative(
  item: UnwrappedItem,
  items: readonly UnwrappedItem[],
  context: UnwrapContext,
): UnwrappedItem | null {
  const { content: text, innerSigner } = item;
  if (innerSigner === undefined || text?.entity.contentType.value !== 'text/plain') return null;
  if (item !== items.find(({ armour }) => armour !== undefined)) return null;
  const html = items.find(
    ({ part, content }) =>
      part.kind === 'file' && content !== null && PARTITIONED_HTML_NAME.test(getFileName(content.entity)),
  );
  if (!html?.content || html.innerSigner !== innerSigner) return null;
  const content = combine('multipart/alternative', [text.octets.chunks(), htmlEntity(html.content)], context);
  return content && { ...item, layers: [...item.layers, ...html.layers], content, companion: html.part };
}

/** Unless it is UTF-8, the HTML names its own charset. */
function htmlEntity({ octets, entity }: MailContent): Iterable<Uint8Array> {
  const isUtf8 = detectTextCharset(decodedBody(octets, entity)) === 'utf-8';
  const fields = Buffer.concat([
    structuredField('Content-Type', isUtf8 ? 'text/html; charset=utf-8' : 'text/html'),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
  return entityChunks(fields, encodeBase64(decodedBody(octets, entity)));
}

const combine = (
  type: 'multipart/mixed' | 'multipart/alternative',
  entities: readonly Iterable<Uint8Array>[],
  { ports }: UnwrapContext,
): MailContent | null =>
  parseContentChunks(
    multipart(new Uint8Array(0), type, newBoundary(), entities),
    ports.settings.layout.scratch,
  );
