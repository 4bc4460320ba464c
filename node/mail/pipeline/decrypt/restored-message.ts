/** Joins a restored header (RFC 9788 §4) and the decrypted or verified body into a message. */
import { joinOctets, type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import type { RestoredHeader } from '#domain/mail/headers/header-restoration.ts';
import { removeLegacyDisplay } from '#domain/mail/headers/legacy-display.ts';
import type { LayerReport } from '#domain/mail/structure/verdict.ts';
import { type MailContent, parseContent } from '#node/mail/pipeline/content/content.ts';

/** `octets` contain the payload. Returns null if the result exceeds the MIME limits. */
export function buildRestoredMessage(
  { fields, payload, scheme, hasSubject }: RestoredHeader,
  octets: Octets,
  layers: readonly LayerReport[],
): MailContent | null {
  const header = toOctets(Buffer.concat([fields, asciiBytes('\r\n')]));
  const message = parseContent(
    joinOctets([header, sliceOctets(octets, payload.bodyStart, payload.end)]),
    payload,
  );
  const encrypted = layers.filter((layer) => layer.kind === 'encrypted');
  // RFC 9788 §4.5.3.1. Around an encrypted part, anyone could have written the labels.
  const isEncrypted =
    encrypted.length > 0 && encrypted.every(({ outcome, whole }) => outcome === 'opened' && whole !== false);
  if (!message || !isEncrypted || scheme !== 'hp' || !hasSubject) return message;
  const withoutLegacyDisplay = removeLegacyDisplay(message.octets, message.entity);
  return (withoutLegacyDisplay && parseContent(withoutLegacyDisplay)) ?? message;
}
