/** Which extensions a certificate has, and which of them are critical: what only those ask who issue (RFC 5280 §4.2). */
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { contextTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { X509Certificate } from './certificate.ts';
import { extensionsIn } from './extensions.ts';

/** Object identifier → critical. */
export function extensionFlags({ der }: X509Certificate): ReadonlyMap<string, boolean> {
  const fields = readBer(der, TAG.sequence).children().sequence();
  const flags = new Map<string, boolean>();
  while (!fields.atEnd) {
    const field = fields.next();
    if (field.tag !== contextTag(3, true)) continue;
    for (const { type, critical } of extensionsIn(field.children().sequence())) flags.set(type, critical);
  }
  return flags;
}
