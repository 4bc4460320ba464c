/** The steps of `rewriteVersion` that rebuild a copy's MIME structure. */

import { attachFiles } from '#domain/formats/mime/attach-files.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { buildStrippedMessage } from '#domain/mail/stripped-message.ts';
import { restorePgpMime } from '#domain/mail/structure/restore-pgp-mime.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { parseContent, repairMime, withContent } from '#node/mail/pipeline/content/content.ts';
import type { CopyContext } from './copy-context.ts';

/** Throws rather than let the original leave, if a plan from another gateway is for a message that this one reads differently. */
export function withStripping(
  version: MessageVersion,
  { copy, message, language, ports }: CopyContext,
): MessageVersion {
  const { stripping } = copy.protection;
  if (!stripping) return version;
  if (!message.automatic) throw new Error('the message to strip is not an automatic message');
  const stripped = buildStrippedMessage(message.automatic, version.entity.header, {
    stripping,
    language,
    reportingMta: ports.settings?.hostname ?? 'localhost',
    boundary: newBoundary(),
  });
  return withContent(version, parseContent(toOctets(stripped)));
}

export function withRepairedMime(
  version: MessageVersion,
  { copy, isIncoming, isResubmitted }: CopyContext,
): MessageVersion {
  // Repairing decrypted content could reveal HTML that was not disarmed.
  const mayRepair = !isIncoming && !isResubmitted && !copy.untouched;
  const wellFormed = repairMime(version, mayRepair);
  if (!mayRepair) return wellFormed;
  const restored = restorePgpMime(wellFormed.octets, wellFormed.entity, newBoundary);
  return restored ? withContent(wellFormed, parseContent(restored)) : wellFormed;
}

export function withAttachedFiles(version: MessageVersion, { files }: CopyContext): MessageVersion {
  if (files.length === 0) return version;
  return withContent(version, parseContent(attachFiles(version.octets, version.entity, files, newBoundary)));
}
