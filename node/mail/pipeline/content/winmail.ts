/**
 * Replaces Outlook's `winmail.dat` with ordinary MIME parts, unless that would break a signature that the recipient or
 * a later server still verifies.
 */
import { lookup } from 'mrmime';
import { getFileName, isWinmail } from '#domain/formats/mime/attachment.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { isAlreadyUnpacked, unpackWinmail } from '#domain/formats/tnef/unpack-winmail.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { collectAttachmentFacts } from '#domain/mail/structure/attachment-facts.ts';
import type { MailFacts } from '#domain/policy/facts.ts';
import { type Copy, contentEncryption } from '#domain/policy/planning/plan.ts';
import type { UnpackWinmail } from '#domain/policy/rules/rule-set.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type MailContent, parseContent } from './content.ts';
import { detectPartProtection } from './protected-part.ts';

interface UnpackResult {
  readonly mail: MailContent;
  /** For the trace: what happened to each `winmail.dat`, or why it was kept. */
  readonly notes: readonly string[];
  /** Some `winmail.dat` content could not be unpacked. */
  readonly hasUnreadable: boolean;
}

/** Cached, because the rules and every copy of the message need the same result. */
const cache = new WeakMap<MimeEntity, UnpackResult>();

/** Returns the message unchanged if it has no `winmail.dat`. */
export function unpackWinmailCached(mail: MailContent): UnpackResult {
  const result = cache.get(mail.entity) ?? unpack(mail, { insideSignatures: false });
  cache.set(mail.entity, result);
  return result;
}

/** For delivery. The rules always unpack, because any sender can claim that a `winmail.dat` was unpacked. */
export function unpackForDelivery(mail: MailContent): Pick<UnpackResult, 'mail' | 'notes'> {
  if (!isAlreadyUnpacked(mail.entity)) return unpackWinmailCached(mail);
  const { octets, entity } = mail;
  return {
    mail: { octets, entity },
    notes: ['winmail.dat was not unpacked: another gateway has already unpacked it'],
  };
}

/** Also unpacks inside signatures, which the recipient of a PDF cannot verify anyway. */
export function unpackForPdf(version: MailContent & Pick<MessageVersion, 'isWinmailUnpacked'>): MailContent {
  const { octets, entity } = version;
  return version.isWinmailUnpacked || isAlreadyUnpacked(entity)
    ? { octets, entity }
    : unpack(version, { insideSignatures: true }).mail;
}

function unpack(
  { octets, entity }: MailContent,
  { insideSignatures }: { insideSignatures: boolean },
): UnpackResult {
  const mail = { octets, entity };
  const lookupMediaType = (name: string): string => lookup(name) ?? '';
  const result = unpackWinmail(octets, entity, {
    newBoundary,
    lookupMediaType,
    insideSignatures,
  });
  if (result?.octets == null) return { mail, notes: result?.notes ?? [], hasUnreadable: result !== null };
  const parsed = parseContent(result.octets);
  if (!parsed)
    return { mail, notes: ['winmail.dat was not unpacked: it has too many parts'], hasUnreadable: true };
  const { outlookOnly, notes, hasUnreadable } = result;
  return { mail: outlookOnly ? { ...parsed, outlookOnly } : parsed, notes, hasUnreadable };
}

/** Outlook may wrap a signed or encrypted message in `winmail.dat`. Returns the inner message in that case. */
export function unwrapWinmail<M extends MailContent>(mail: M): M {
  if (!isWinmail(mail.entity)) return mail;
  const inner = unpackWinmailCached(mail).mail;
  return detectPartProtection(inner) === null ? mail : { ...mail, ...inner };
}

/** Lists both the files and their containers, because rules can match either. */
export function listFilesAndContainers(packed: MailContent): MailFacts['attachments'] {
  const { mail, hasUnreadable } = unpackWinmailCached(packed).hasUnreadable
    ? unpack(packed, { insideSignatures: true })
    : unpackWinmailCached(packed);
  const findContainers = ({ entity }: MailContent): MimeEntity[] =>
    [...walkEntities(entity)].filter(isWinmail);
  return [
    ...collectAttachmentFacts(mail.octets, mail.entity, new Set(findContainers(mail))),
    ...findContainers(packed).map((file): MailFacts['attachments'][number] => ({
      name: getFileName(file),
      type: file.contentType.value,
      isPackage: true,
      isOpaque: hasUnreadable || undefined,
    })),
  ];
}

interface CopyContext {
  readonly copy: Copy;
  /** The message is incoming. */
  readonly isIncoming: boolean;
  /** All recipients are our own users. */
  readonly allRecipientsInternal: boolean;
  readonly setting: UnpackWinmail | undefined;
}

/** Unpacks a copy for delivery, before it is signed. */
export function unpackCopy(
  version: MessageVersion,
  { copy, isIncoming, allRecipientsInternal, setting }: CopyContext,
): MessageVersion {
  if (copy.untouched || version.isWinmailUnpacked || setting === 'never' || !hasWinmail(version))
    return version;
  const { sign } = copy.protection;
  const encrypt = contentEncryption(copy.protection.encrypt);
  const isChanged =
    sign !== null || encrypt !== null || copy.linksFiles || version.isUnwrapped || setting === 'always';
  // Internal mail is left alone, because Outlook reads its own format.
  if (!isChanged && !isIncoming && allRecipientsInternal) return version;
  if (!isChanged && firstValue(version.entity.header, 'dkim-signature') !== null)
    return { ...version, notes: ['winmail.dat was not unpacked: unpacking would break the DKIM signature'] };
  const { mail, notes } = unpackForDelivery(version);
  const wasUnpacked = mail.entity !== version.entity;
  const allNotes = [...(version.notes ?? []), ...notes];
  return { ...version, ...mail, notes: allNotes, isWinmailUnpacked: wasUnpacked || undefined };
}

export const hasWinmail = ({ entity }: MailContent): boolean => [...walkEntities(entity)].some(isWinmail);
