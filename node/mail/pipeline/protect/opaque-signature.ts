/**
 * Takes a message out of its sender's opaque S/MIME signature (RFC 8551 §3.5.2) for a recipient who does not get S/MIME.
 * Inside PGP/MIME, in a PDF or in webmail, it would show as an empty message with a file `smime.p7m`.
 */

import { firstValue } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { contentFields, entityChunks, messageFields } from '#domain/formats/mime/split-header.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { extractSignedCmsContent } from '#domain/mail/structure/cms-structure.ts';
import { contentEncryption } from '#domain/policy/planning/plan.ts';
import { type MailContent, parseContent, parseContentChunks } from '#node/mail/pipeline/content/content.ts';
import { detectPartProtection } from '#node/mail/pipeline/content/protected-part.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';

/** Recipients with a copy each, such as a PDF, share the result. */
const cache = new WeakMap<MailContent, MailContent | null>();

export function withoutOpaqueSignature(group: CopyGroup, ports: PipelinePorts): CopyGroup {
  const { version, copy } = group;
  const method = contentEncryption(copy.protection.encrypt);
  if (method === null || method === 'smime') return group;
  return { ...group, version: unwrapOpaqueSignature(version, ports.settings.layout.scratch) };
}

/** Returns any other message unchanged. */
export function unwrapOpaqueSignature(version: MessageVersion, scratchFolder: string): MessageVersion {
  if (!cache.has(version)) cache.set(version, extractSignedMessage(version, scratchFolder));
  const content = cache.get(version);
  return content ? { ...version, ...content } : version;
}

/** Returns null for any other message, and for signed content that is not a MIME entity. */
function extractSignedMessage(message: MailContent, scratchFolder: string): MailContent | null {
  const protection = detectPartProtection(message);
  if (protection?.form !== 'cms' || protection.kind !== 'signed') return null;
  const bytes = extractSignedCmsContent(decodedBody(message.octets, message.entity));
  const signed = bytes && parseContent(toOctets(bytes));
  if (!signed) return null;
  const { octets, entity } = signed;
  if (firstValue(entity.header, 'content-type') === null || entity.defects.includes('header-malformed'))
    return null;
  // The signed copies of other fields may contain a subject command or Bcc, which have been removed outside.
  const fields = Buffer.concat([messageFields(message.entity), contentFields(entity, null)]);
  return parseContentChunks(entityChunks(fields, octets.chunks(entity.bodyStart, entity.end)), scratchFolder);
}
