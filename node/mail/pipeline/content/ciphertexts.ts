/** Finds the encrypted data in a message, and identifies it in a way that survives forwarding. */

import { createHash } from 'node:crypto';
import { ELEMENT_BREAK, readHtmlLines } from '#domain/formats/html/html-lines.ts';
import { asciiBytes, concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import { findArmourInBlockquotes, findEmbeddedArmour } from '#domain/mail/structure/embedded-armour.ts';
import { normaliseArmour } from '#domain/mail/structure/normalise-armour.ts';
import { extractQuotedArmour } from '#domain/mail/structure/quoted-armour.ts';
import { decodeTextPart, isHtml } from '#domain/mail/structure/text-parts.ts';
import { dearmour } from '#node/formats/crypto/openpgp/armoured-message.ts';
import { OpenPgpError } from '#node/formats/crypto/openpgp/openpgp-error.ts';
import type { MailContent } from './content.ts';
import { detectPartProtection } from './protected-part.ts';
import { unpackWinmailCached } from './winmail.ts';

/** As many parts as are decrypted in one message. */
const DIGESTS_MAX = 20;

/** The hex SHA-256 of a CMS object or of binary OpenPGP packets. */
export function ciphertextDigest(chunks: Iterable<Uint8Array>): string {
  const hash = createHash('sha256');
  for (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}

/** The text of a plain or HTML part, with its line breaks. Empty for other parts. */
export function extractPartText({ octets, entity }: MailContent): string {
  if (entity.contentType.value !== 'text/plain' && !isHtml(entity)) return '';
  const text = decodeTextPart(octets, entity) ?? '';
  return isHtml(entity) ? readHtmlLines(text).text.replaceAll(ELEMENT_BREAK, '\n') : text;
}

/** The OpenPGP messages in a plain or HTML part, including quoted ones. */
export function extractPartArmour(part: MailContent): string[] {
  const text = extractPartText(part);
  if (text === '') return [];
  const embedded = [
    ...(findEmbeddedArmour(part.octets, part.entity)?.blocks ?? []),
    ...findArmourInBlockquotes(part.octets, part.entity),
  ];
  const all = extractQuotedArmour(text).map((armour) => normaliseArmour(armour) ?? armour);
  // Embedded blocks are read more accurately, and exactly as the stage `decrypt` reads them.
  const found = embedded.map(({ armour }) => armour);
  return all.length > found.length ? [...new Set([...found, ...all])] : found;
}

/** The digests of the outermost encrypted data in these messages. */
export function ciphertextDigests(messages: readonly MailContent[]): string[] {
  const digests = new Set<string>();
  for (const message of messages) {
    for (const ciphertext of findCiphertexts(unpackWinmailCached(message).mail)) {
      if (digests.size >= DIGESTS_MAX) return [...digests];
      digests.add(ciphertextDigest(ciphertext));
    }
  }
  return [...digests];
}

function* findCiphertexts({ octets, entity: root }: MailContent): Generator<Iterable<Uint8Array>> {
  for (const entity of walkEntities(root)) {
    const protection = detectPartProtection({ octets, entity });
    if (protection?.kind !== 'encrypted') continue;
    const body = (): Iterable<Uint8Array> => decodedBody(octets, entity.children[1] ?? entity);
    if (protection.form === 'cms') yield body();
    else if (protection.form === 'multipart' || protection.form === 'file')
      yield* toBinaryPackets(concatChunks(body()));
    else
      for (const armour of extractPartArmour({ octets, entity })) yield* toBinaryPackets(asciiBytes(armour));
  }
}

function toBinaryPackets(message: Uint8Array): Uint8Array[][] {
  try {
    return [[dearmour(message)]];
  } catch (error) {
    if (error instanceof OpenPgpError) return [];
    throw error;
  }
}
