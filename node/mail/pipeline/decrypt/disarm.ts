/**
 * Disarms the HTML in decrypted content that has no integrity protection.
 *
 * Integrity protection means authenticated encryption, or a valid signature inside the encryption. A signature around
 * it does not count, because anyone can sign a ciphertext that they have altered.
 * To disarm is to remove whatever could load or send data, and so leak the plaintext (EFAIL).
 */

import { attachFiles } from '#domain/formats/mime/attach-files.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { containsRichText, isRetainedWinmail } from '#domain/formats/tnef/unpack-winmail.ts';
import { disarmMessage } from '#domain/mail/disarm/disarm-message.ts';
import type { LayerReport } from '#domain/mail/structure/verdict.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type MailContent, parseContent, parseContentChunks } from '#node/mail/pipeline/content/content.ts';

/** Returns the message unchanged if there is nothing to disarm, and null if the result cannot be parsed. */
export function disarmIfUnauthenticated(
  message: MailContent,
  layers: readonly LayerReport[],
  scratchFolder: string,
  isPackedWinmail = isRetainedWinmail,
): MailContent | null {
  return lacksIntegrityProtection(layers) ? disarmContent(message, scratchFolder, isPackedWinmail) : message;
}

/**
 * Removes everything from the HTML that could load or send data, and attaches the original HTML as plain text.
 * `isPackedWinmail` tells whether a part is a `winmail.dat` that no later step unpacks; Outlook would show its HTML.
 */
export function disarmContent(
  message: MailContent,
  scratchFolder: string,
  isPackedWinmail = isRetainedWinmail,
): MailContent | null {
  const isOpaque = (part: MimeEntity): boolean =>
    isPackedWinmail(part) && containsRichText(message.octets, part);
  const result = disarmMessage(message.octets, message.entity, isOpaque);
  if (result === null) return message;
  let parsed = parseContentChunks(result.chunks, scratchFolder);
  if (parsed && result.originals.length > 0)
    parsed = parseContent(attachFiles(parsed.octets, parsed.entity, result.originals, newBoundary));
  return parsed && { ...message, ...parsed, disarmed: result.isAltered || message.disarmed };
}

/** Records that a signature proves the plaintext unchanged, before that signature is reported as partial. */
export function markSignedInside(layers: readonly LayerReport[]): readonly LayerReport[] {
  if (lacksIntegrityProtection(layers)) return layers;
  return layers.map((layer) =>
    layer.kind === 'encrypted' && !layer.authenticated ? { ...layer, signedInside: true } : layer,
  );
}

function lacksIntegrityProtection(layers: readonly LayerReport[]): boolean {
  const lastUnauthenticated = layers.findLastIndex(
    (layer) =>
      layer.kind === 'encrypted' && layer.outcome === 'opened' && !layer.authenticated && !layer.signedInside,
  );
  if (lastUnauthenticated < 0) return false;
  return !layers.slice(lastUnauthenticated + 1).some(provesIntegrity);
}

function provesIntegrity(layer: LayerReport): boolean {
  if (layer.kind === 'signed') return layer.outcome !== 'not-verified' && layer.whole;
  return (
    layer.kind === 'encrypted' && layer.outcome === 'opened' && layer.authenticated && layer.whole !== false
  );
}
