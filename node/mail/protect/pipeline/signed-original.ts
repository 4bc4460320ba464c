/**
 * Keeps a signed object whose content had to be converted. It is attached under a type and a name that no mail client
 * renders, so the reader can still archive it or verify its signature.
 */
import { withFiles } from '#domain/formats/mime/attach-files.ts';
import { gather } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { entityOf, type OpeningMail } from './layer.ts';

/** Each original is a multipart/signed or a CMS part. Returns null if the result exceeds the MIME limits. */
export function withSignedOriginals(
  mail: OpeningMail,
  originals: readonly OpeningMail[],
): OpeningMail | null {
  if (originals.length === 0) return mail;
  const files = originals.map(({ octets, entity }, i) => {
    const isCms = entity.children.length === 0;
    return {
      name: `signed-original${i === 0 ? '' : `-${i + 1}`}.${isCms ? 'p7m' : 'eml'}.bin`,
      mediaType: 'application/octet-stream',
      octets: gather(isCms ? decodedBody(octets, entity) : octets.chunks(entity.start, entity.end)),
    };
  });
  return entityOf(withFiles(mail.octets, mail.entity, files, newBoundary));
}
