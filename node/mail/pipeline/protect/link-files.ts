/**
 * Replaces a copy's attachments with a webmail link, if its rule says so. The mailbox gets the complete message, so
 * that nothing exists in only one place.
 */

import { getFileName } from '#domain/formats/mime/attachment.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import { estimateFileBytes, replaceFilesWithLink } from '#domain/mail/separate-files.ts';
import { linkedFilesText } from '#domain/partners/webmail/notices.ts';
import { filesUsePdfPassword, getMailboxSignInMethods } from '#domain/policy/steps/sign-in.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { parseContentChunks, withContent } from '#node/mail/pipeline/content/content.ts';
import { findLinkableFiles } from '#node/mail/pipeline/content/linkable-files.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { messageLink } from '#node/partners/webmail/protocol/message-link.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { getItemName } from './item-name.ts';
import { getOnlineLocation } from './pdf-online.ts';

interface SeparatedCopies {
  /** The copy to send, without the files. */
  readonly withoutFiles: CopyGroup;
  /** The complete message for the account's mailbox. Null if the online copy of a PDF holds it (pdf-online.ts). */
  readonly mailboxCopy: CopyGroup | null;
}

/** Returns null if the copy is sent unchanged. */
export function linkFiles(
  message: RewrittenMail,
  group: CopyGroup,
  ports: PipelinePorts,
): SeparatedCopies | null {
  const { copy, version } = group;
  const { octets, entity } = version;
  if (!copy.linksFiles) return null;
  const target = filesUsePdfPassword(copy) ? getPdfTarget(message, group) : getAccountTarget(message, group);
  if (!target) return null;
  const files = findLinkableFiles(entity, message.keyFiles);
  if (files.length === 0) return null;
  const { language, mailboxCopy, ...facts } = target;
  const text = linkedFilesText(language, {
    ...facts,
    files: files.map((file) => ({ name: getFileName(file), sizeBytes: estimateFileBytes(file) })),
    timeZone: resolveTimeZone(ports.settings),
    address: group.encryptTo[0] ?? '',
  });
  const { link } = facts;
  const chunks = replaceFilesWithLink(octets, entity, new Set(files), { text, link }, newBoundary);
  const withLink = withContent(version, parseContentChunks(chunks, ports.settings.layout.scratch));
  return { withoutFiles: { ...group, version: withLink, filesLink: link }, mailboxCopy };
}

function getAccountTarget(message: RewrittenMail, group: CopyGroup) {
  const response = message.mailboxes.get(group.encryptTo[0] ?? '')?.response;
  if (response?.kind !== 'ready') return null;
  const index = message.groupCount + group.index;
  return {
    language: response.partnerLanguage,
    mailboxCopy: { ...group, index },
    link: messageLink(response, getItemName(message, group, index)),
    untilMs: message.header.session.receivedAtMs + response.keepDays * DAY_MS,
    signIn: getMailboxSignInMethods(group.copy),
    sender: response.hasOwnPassword ? null : response.sharedBy,
  };
}

function getPdfTarget(message: RewrittenMail, group: CopyGroup) {
  const location = getOnlineLocation(message, group);
  if (!location) return null;
  const { response, link, online } = location;
  return {
    language: response.partnerLanguage,
    mailboxCopy: null,
    link,
    untilMs: online.untilMs,
    sender: null,
    isInPdf: true,
  };
}
