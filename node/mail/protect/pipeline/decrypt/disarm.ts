/**
 * Disarms the HTML in decrypted content that has no integrity protection.
 *
 * Integrity protection means authenticated encryption, or a valid signature inside the encryption. A signature around
 * it does not count, because anyone can sign a ciphertext that they have altered.
 * To disarm is to remove whatever could load or send data, and so leak the plaintext (EFAIL).
 */

import { withFiles } from '#domain/formats/mime/attach-files.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { holdsRichText, isKeptWinmail } from '#domain/formats/tnef/unpack-mail.ts';
import { disarmMail } from '#domain/mail/disarm-mail.ts';
import type { LayerReport } from '#domain/mail/verdict.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { entityOf, entityOfPieces, type MailContent } from '../content/content.ts';

/** Returns the message unchanged if there is nothing to disarm, and null if the result cannot be parsed. */
export function disarmIfUnauthenticated(
  mail: MailContent,
  layers: readonly LayerReport[],
  scratchFolder: string,
  staysPacked = isKeptWinmail,
): MailContent | null {
  return lacksIntegrityProtection(layers) ? disarmed(mail, scratchFolder, staysPacked) : mail;
}

/**
 * Removes everything from the HTML that could load or send data, and attaches the original HTML as plain text.
 * `staysPacked` tells whether a part is a `winmail.dat` that no later step unpacks; Outlook would show its HTML.
 */
export function disarmed(
  mail: MailContent,
  scratchFolder: string,
  staysPacked = isKeptWinmail,
): MailContent | null {
  const isOpaque = (part: MimeEntity): boolean => staysPacked(part) && holdsRichText(mail.octets, part);
  const result = disarmMail(mail.octets, mail.entity, isOpaque);
  if (result === null) return mail;
  let parsed = entityOfPieces(result.pieces, scratchFolder);
  if (parsed && result.originals.length > 0)
    parsed = entityOf(withFiles(parsed.octets, parsed.entity, result.originals, newBoundary));
  return parsed && { ...mail, ...parsed, ...(result.isAltered && { disarmed: true }) };
}

export function lacksIntegrityProtection(layers: readonly LayerReport[]): boolean {
  const lastUnauthenticated = layers.findLastIndex(
    (layer) =>
      layer.kind === 'encrypted' && layer.outcome === 'opened' && !layer.authenticated && !layer.signedInside,
  );
  if (lastUnauthenticated < 0) return false;
  return !layers
    .slice(lastUnauthenticated + 1)
    .some(
      (layer) =>
        (layer.kind === 'signed' && layer.outcome !== 'not-verified' && layer.whole) ||
        (layer.kind === 'encrypted' &&
          layer.outcome === 'opened' &&
          layer.authenticated &&
          layer.whole !== false),
    );
}
