/**
 * Finds what a user wants decrypted in a message to the decrypt address. Each item becomes a message of its own, so nothing
 * that the request contains ends up next to the plaintext.
 */

import { getFileName } from '#domain/formats/mime/attachment.ts';
import { multipart } from '#domain/formats/mime/compose.ts';
import { joinOctets, type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { contentFields } from '#domain/formats/mime/split-header.ts';
import { asciiBytes, concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { findQuotedAuthor } from '#domain/mail/structure/quoted-armour.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { extractPartArmour, extractPartText } from '#node/mail/pipeline/content/ciphertexts.ts';
import type { MailContent } from '#node/mail/pipeline/content/content.ts';
import { detectPartProtection } from '#node/mail/pipeline/content/protected-part.ts';
import { unpackWinmailCached } from '#node/mail/pipeline/content/winmail.ts';
import { normaliseSavedMessage } from './saved-message.ts';

export interface ForwardedItem {
  /** A `message` has its own header. A `part` has only Content fields, so its sender is unknown. */
  readonly kind: 'message' | 'part';
  readonly octets: Octets;
  /** The file name, if it has one. */
  readonly name: string;
  /** For a part: the sender according to the text of the forward. */
  readonly authorHint?: string | null;
  /** For a part of a forwarded message: the subject of that message. */
  readonly subject?: string;
}

/** The names that mail clients give to the encrypted part of PGP/MIME. It contains a MIME entity rather than a file. */
const PGP_MIME_NAME = /^(?:encrypted|msg|message|noname|openpgp-encrypted-message|)(?:\.(?:asc|pgp|gpg))?$/i;
const PLAIN_TEXT = 'Content-Type: text/plain\r\n\r\n';
const PGP_VERSION = asciiBytes('Content-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n');
const PGP_MIME_TYPE = 'multipart/encrypted; protocol="application/pgp-encrypted"';

/** The attached messages, encrypted files and quoted OpenPGP messages, in order. Attached messages are not searched. */
export function findForwardedItems(request: MailContent): ForwardedItem[] {
  const { octets, entity: root } = unpackWinmailCached(request).mail;
  const items: ForwardedItem[] = [];
  const quoted = new Set<string>(); // The plain text and its HTML alternative have the same armour.
  let authorHint: string | null = null;

  function visit(entity: MimeEntity): void {
    const type = entity.contentType.value;
    const name = getFileName(entity);
    const add = (kind: ForwardedItem['kind'], content: Octets): void => {
      items.push({ kind, octets: content, name });
    };
    const protection = detectPartProtection({ octets, entity });
    if (/^message\/(?:rfc822|global)$/.test(type) || /\.eml$/i.test(name)) {
      add('message', normaliseSavedMessage(concatChunks(decodedBody(octets, entity))));
    } else if (protection?.form === 'cms' || type === 'multipart/encrypted') {
      add('part', partOctets({ octets, entity }));
    } else if (protection?.form === 'file' && protection.kind === 'encrypted') {
      const part = partOctets({ octets, entity });
      add('part', PGP_MIME_NAME.test(name) ? asPgpMime(part) : part);
    } else if (entity.children.length > 0) {
      entity.children.forEach(visit);
    } else {
      const text = extractPartText({ octets, entity });
      authorHint ??= findQuotedAuthor(text);
      for (const armour of extractPartArmour({ octets, entity })) {
        if (!quoted.has(armour)) add('part', toOctets(asciiBytes(PLAIN_TEXT + armour)));
        quoted.add(armour);
      }
    }
  }

  visit(root);
  return items.map((item) => (item.kind === 'part' ? { ...item, authorHint } : item));
}

function partOctets({ octets, entity }: MailContent): Octets {
  const header = Buffer.concat([contentFields(entity, null), asciiBytes('\r\n')]);
  return joinOctets([toOctets(header), sliceOctets(octets, entity.bodyStart, entity.end)]);
}

const asPgpMime = (part: Octets): Octets =>
  toOctets(
    concatChunks(multipart(new Uint8Array(0), PGP_MIME_TYPE, newBoundary(), [[PGP_VERSION], part.chunks()])),
  );
