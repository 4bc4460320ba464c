/** Determines what a MIME part is to its message: text, a file, a wrapper, or something that cannot be read. */
import { getDisposition, getFileName } from '#domain/formats/mime/attachment.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { isSmimeLayer, OPAQUE_TYPE } from '#domain/mail/structure/attachment-facts.ts';
import { extractSignedCmsContent } from '#domain/mail/structure/cms-structure.ts';
import { cmsKindFromPrefix } from '#domain/mail/structure/protection-kind.ts';

/** `inline`: a file that is shown in the text. `layer`: a wrapper of the message itself. */
export type PartRole = 'body' | 'attachment' | 'inline' | 'layer';

/** A multipart without parts is plain text, unless it has parts in a form that only some clients decode. */
export const isOpaque = ({ contentType: { value }, defects }: MimeEntity, bytes: Buffer): boolean =>
  value.startsWith('multipart/')
    ? defects.includes('encoded-composite') || /^content-transfer-encoding:/im.test(bytes.toString('latin1'))
    : OPAQUE_TYPE.test(value);

/** A detached signature, or the control part of PGP/MIME. */
export const isSignature = (bytes: Buffer): boolean =>
  cmsKindFromPrefix(bytes) === 'signed'
    ? extractSignedCmsContent([bytes]) === null
    : /^\s*(?:-----BEGIN PGP SIGNATURE-----|Version: 1\s*$)/.test(bytes.toString('latin1', 0, 100));

export function classifyPart(
  entity: MimeEntity,
  parent: MimeEntity | null,
  referencedContentIds: ReadonlySet<string>,
): PartRole {
  const name = getFileName(entity);
  const type = entity.contentType.value;
  const container = parent?.contentType.value;
  if (container === 'multipart/encrypted' || (parent === null && isSmimeLayer(entity))) return 'layer';
  if (/ms-tnef$/.test(type) || /^winmail\.dat$/i.test(name)) return 'layer';
  // Outlook attaches the pictures of a message that is forwarded as plain text.
  if (/^(?:image\d{3,6}|Outlook-[^.]{1,12}|~WRD\d{3,4})\.(?:png|jpe?g|gif)$/.test(name)) return 'inline';
  // Applications and signature tools also mark the pictures that the text shows as attachments.
  if (
    type.startsWith('image/') &&
    referencedContentIds.has(firstValue(entity.header, 'content-id')?.replace(/^<|>$/g, '') ?? '')
  )
    return 'inline';
  if (getDisposition(entity) === 'attachment' && container !== 'multipart/related') return 'attachment';
  if (name === '' && /^(?:text|multipart)\//.test(type)) return 'body';
  return type.startsWith('image/') || container === 'multipart/related' ? 'inline' : 'attachment';
}
