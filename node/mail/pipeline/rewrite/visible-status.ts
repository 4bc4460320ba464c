/**
 * Keeps a clear-signed message from overriding the gateway's status. Thunderbird and other clients with header protection (RFC
 * 9788) show the subject from inside the signed part, where the gateway can neither add a tag nor remove a forged one. Nor can a
 * notice be put into signed text.
 */

import { firstValue } from '#domain/formats/mime/header.ts';
import { joinOctets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { messageFields } from '#domain/formats/mime/split-header.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { contentFieldsWithoutHp } from '#domain/mail/headers/header-restoration.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { hasForgedTag } from '#domain/mail/status/forged-status.ts';
import { hasInvalidSignature } from '#domain/mail/status/status.ts';
import type { Copy } from '#domain/policy/planning/plan.ts';
import { parseContent, withContent } from '#node/mail/pipeline/content/content.ts';
import { unwrapSignedContent } from '#node/mail/pipeline/decrypt/clear-signed-header.ts';
import { withSignedOriginals } from '#node/mail/pipeline/decrypt/payload.ts';

const ENCRYPTED_TYPE = /^(?:multipart\/encrypted|application\/(?:x-)?pkcs7-mime)$/;

/** Removes the signature, and attaches the original, if it would hide a warning or show a forged tag. */
export function withVisibleStatus(version: MessageVersion, verify: Copy['verify']): MessageVersion {
  const { entity, verdict } = version;
  const content = unwrapSignedContent(entity);
  if (content === entity || verdict.signature === 'none') return version;
  if (!(verify?.tagSubject || verify?.inBody)) return version;
  // Wrapping ciphertext in a multipart would keep the recipient's own client from decrypting it.
  if (ENCRYPTED_TYPE.test(content.contentType.value)) return version;
  const wrapped = content.contentType.value.startsWith('message/') ? content.children[0] : undefined;
  const showsTag = verify.tagSubject && firstValue((wrapped ?? content).header, 'subject') === null;
  const hidesWarning = !showsTag && hasInvalidSignature(verdict);
  // A trusted partner's reply may quote a tag from their own gateway.
  const showsForgery = verdict.signature === 'not-verified' && hasForgedTag(content.header);
  return hidesWarning || showsForgery ? replaceWithSignedContent(version, content) : version;
}

function replaceWithSignedContent(version: MessageVersion, content: MimeEntity): MessageVersion {
  const { octets, entity } = version;
  const header = Buffer.concat([
    messageFields(entity),
    ...contentFieldsWithoutHp(content),
    asciiBytes('\r\n'),
  ]);
  const unsigned = parseContent(
    joinOctets([toOctets(header), sliceOctets(octets, content.bodyStart, content.end)]),
  );
  const replaced = withContent(version, unsigned && withSignedOriginals(unsigned, [version]));
  return { ...replaced, signatureRemoved: 'unwrapped' };
}
