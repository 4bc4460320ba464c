/**
 * Replaces a copy's attachments with a webmail link, if its rule says so. The mailbox gets the complete message, so
 * that nothing exists in only one place.
 */

import { fileNameOf } from '#domain/formats/mime/attachment.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { CopyGroup } from '#domain/mail/groups.ts';
import { fileBytes, replaceFilesWithLink, separateFiles } from '#domain/mail/separate-files.ts';
import { linkedFilesText } from '#domain/partners/webmail/notices.ts';
import { filesOpenLikePdf, mailboxSignIn } from '#domain/policy/sign-in.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { itemOfMail } from '#node/partners/webmail/protocol/delivery.ts';
import { messageLink } from '#node/partners/webmail/protocol/message-link.ts';
import { timeZoneOf } from '#node/platform/config/time-zone.ts';
import { entityOfPieces, withContent } from '../content/content.ts';
import type { PipelinePorts } from '../contracts/ports.ts';
import type { RewrittenMail } from '../contracts/rewritten-mail.ts';
import { onlinePlaceOf } from './pdf-online.ts';

interface Separated {
  /** The copy to send, without the files. */
  readonly rest: CopyGroup;
  /** The complete message for the account's mailbox. Null if the online copy of a PDF holds it (pdf-online.ts). */
  readonly letter: CopyGroup | null;
}

/** Returns null if the copy is sent unchanged. */
export function linkFiles(mail: RewrittenMail, group: CopyGroup, ports: PipelinePorts): Separated | null {
  const { copy, version } = group;
  const { octets, entity } = version;
  const target = copy.linksFiles && (filesOpenLikePdf(copy) ? pdfTarget : accountTarget)(mail, group);
  if (!target) return null;
  // Key files stay attached, because the recipient's mail client imports them from the message.
  const ownKeys = new Set(Object.values(mail.keyFiles).flatMap((files) => files.map(({ name }) => name)));
  const files = separateFiles(entity).filter((file) => !ownKeys.has(fileNameOf(file)));
  if (files.length === 0) return null;
  const { language, letter, ...facts } = target;
  const text = linkedFilesText(language, {
    ...facts,
    files: files.map((file) => ({ name: fileNameOf(file), sizeBytes: fileBytes(file) })),
    timeZone: timeZoneOf(ports.settings),
    address: group.encryptTo[0] ?? '',
  });
  const { link } = facts;
  const pieces = replaceFilesWithLink(octets, entity, new Set(files), { text, link }, newBoundary);
  const withLink = withContent(version, entityOfPieces(pieces, ports.settings.layout.scratch));
  return { rest: { ...group, version: withLink, filesLink: link }, letter };
}

function accountTarget(mail: RewrittenMail, group: CopyGroup) {
  const answer = mail.mailboxes.get(group.encryptTo[0] ?? '')?.answer;
  if (answer?.kind !== 'ready') return null;
  const index = mail.groupCount + group.index;
  return {
    language: answer.partnerLanguage,
    letter: { ...group, index },
    link: messageLink(answer, itemOfMail(mail.header.spoolId, index)),
    untilMs: mail.header.session.receivedAtMs + answer.keepDays * DAY_MS,
    signIn: mailboxSignIn(group.copy),
    sender: answer.isChosen ? null : answer.sharedBy,
  };
}

function pdfTarget(mail: RewrittenMail, group: CopyGroup) {
  const place = onlinePlaceOf(mail, group);
  if (!place) return null;
  const { answer, link, online } = place;
  return {
    language: answer.partnerLanguage,
    letter: null,
    link,
    untilMs: online.untilMs,
    sender: null,
    isInPdf: true,
  };
}
