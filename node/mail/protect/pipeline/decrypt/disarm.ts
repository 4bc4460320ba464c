/**
 * What was decrypted without proof that nobody changed it has its HTML disarmed before a reader sees it.
 *
 * Proof is authenticated encryption, or a valid signature inside the encryption; one around it proves nothing of the
 * plaintext, since anyone can sign a ciphertext that he has altered.
 */

import { withFiles } from '#domain/formats/mime/attach-files.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { holdsRichText, isKeptWinmail } from '#domain/formats/tnef/unpack-mail.ts';
import { disarmMail } from '#domain/mail/disarm-mail.ts';
import type { LayerReport } from '#domain/mail/verdict.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { entityOf, entityOfPieces, type MailContent } from '../content/content.ts';

/** The same mail when there is nothing to disarm; null when it cannot be read again. */
export function disarmUnproven(
  mail: MailContent,
  layers: readonly LayerReport[],
  scratchFolder: string,
  staysPacked = isKeptWinmail,
): MailContent | null {
  return isUnproven(layers) ? disarmed(mail, scratchFolder, staysPacked) : mail;
}

/**
 * Without anything in its HTML that loads or sends, and with the original HTML attached as plain text.
 * `staysPacked`: whether a part is a `winmail.dat` that no later step unpacks. Outlook would show its HTML.
 */
export function disarmed(
  mail: MailContent,
  scratchFolder: string,
  staysPacked = isKeptWinmail,
): MailContent | null {
  const isOpaque = (part: MimeEntity): boolean => staysPacked(part) && holdsRichText(mail.octets, part);
  const result = disarmMail(mail.octets, mail.entity, isOpaque);
  if (result === null) return mail;
  let read = entityOfPieces(result.pieces, scratchFolder);
  if (read && result.originals.length > 0)
    read = entityOf(withFiles(read.octets, read.entity, result.originals, newBoundary));
  return read && { ...mail, ...read, ...(result.isAltered && { disarmed: true }) };
}

export function isUnproven(layers: readonly LayerReport[]): boolean {
  const open = layers.findLastIndex(
    (layer) =>
      layer.kind === 'encrypted' && layer.outcome === 'opened' && !layer.authenticated && !layer.signedInside,
  );
  if (open < 0) return false;
  return !layers
    .slice(open + 1)
    .some(
      (layer) =>
        (layer.kind === 'signed' && layer.outcome !== 'not-verified' && layer.whole) ||
        (layer.kind === 'encrypted' &&
          layer.outcome === 'opened' &&
          layer.authenticated &&
          layer.whole !== false),
    );
}
