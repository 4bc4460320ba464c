/**
 * Outlook's `winmail.dat` on its way through the line: ordinary parts take its place wherever no signature is broken by that
 * which the reader, or a server on the way, still checks.
 */
import { lookup } from 'mrmime';
import { fileNameOf, isWinmail } from '#domain/formats/mime/attachment.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { entitiesOf, type MimeEntity } from '#domain/formats/mime/tree.ts';
import { isUnpackedBefore, unpackMail } from '#domain/formats/tnef/unpack-mail.ts';
import { carriedFiles } from '#domain/mail/carried-files.ts';
import type { Version } from '#domain/mail/stages.ts';
import type { MailFacts } from '#domain/policy/facts.ts';
import type { Copy } from '#domain/policy/plan.ts';
import type { UnpackWinmail } from '#domain/policy/rule-set.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { entityOf, type MailContent } from './content.ts';
import { protectedPart } from './protected-part.ts';

interface Unpacked {
  readonly mail: MailContent;
  /** For the trace: what became of each `winmail.dat`, or why it stays. */
  readonly notes: readonly string[];
  readonly hasUnread: boolean;
}

/** Rules look at a mail, and each of its copies is made of it: it is read once for all of them. */
const known = new WeakMap<MimeEntity, Unpacked>();

/** The same mail when it has none. */
export function unpacked(mail: MailContent): Unpacked {
  const found = known.get(mail.entity) ?? unpack(mail, false);
  known.set(mail.entity, found);
  return found;
}

/** For delivery. The rules use `unpacked`, because any sender can claim that a `winmail.dat` was unpacked. */
export function unpackedOnce(mail: MailContent): Pick<Unpacked, 'mail' | 'notes'> {
  if (!isUnpackedBefore(mail.entity)) return unpacked(mail);
  const { octets, entity } = mail;
  return { mail: { octets, entity }, notes: ['winmail.dat stays as it is: another gateway has unpacked it'] };
}

/** For a PDF, whose reader checks no signature of the mail in it. */
export function unpackedForPdf(version: MailContent & Pick<Version, 'unpacked'>): MailContent {
  const { octets, entity } = version;
  return version.unpacked || isUnpackedBefore(entity) ? { octets, entity } : unpack(version, true).mail;
}

function unpack({ octets, entity }: MailContent, insideSignatures: boolean): Unpacked {
  const mail = { octets, entity };
  const mediaTypeOf = (name: string): string => lookup(name) ?? '';
  const result = unpackMail(octets, entity, { newBoundary, mediaTypeOf, insideSignatures });
  if (result?.octets == null) return { mail, notes: result?.notes ?? [], hasUnread: result !== null };
  const read = entityOf(result.octets);
  return read
    ? {
        mail: { ...read, ...(result.outlookOnly && { outlookOnly: result.outlookOnly }) },
        notes: result.notes,
        hasUnread: result.hasUnread,
      }
    : { mail, notes: ['winmail.dat stays as it is: it has too many parts'], hasUnread: true };
}

/** Outlook may pack a mail that it has signed or encrypted; what is in it is the mail then. */
export function withoutWrapping<M extends MailContent>(mail: M): M {
  if (!isWinmail(mail.entity)) return mail;
  const inner = unpacked(mail).mail;
  return protectedPart(inner) === null ? mail : { ...mail, ...inner };
}

/** For rules, which may ask for a file and for the package that it came in. */
export function filesAndPackages(packed: MailContent): MailFacts['attachments'] {
  const { mail, hasUnread } = unpacked(packed).hasUnread ? unpack(packed, true) : unpacked(packed);
  const packagesIn = ({ entity }: MailContent): MimeEntity[] => [...entitiesOf(entity)].filter(isWinmail);
  return [
    ...carriedFiles(mail.octets, mail.entity, new Set(packagesIn(mail))),
    ...packagesIn(packed).map((file) => ({
      name: fileNameOf(file),
      type: file.contentType.value,
      isPackage: true,
      ...(hasUnread && { isOpaque: true }),
    })),
  ];
}

interface CopyContext {
  readonly copy: Copy;
  /** The mail came from outside. */
  readonly outside: boolean;
  /** It goes to our own people only. */
  readonly toOurs: boolean;
  readonly setting: UnpackWinmail | undefined;
}

/** The copy as it is to leave, before anything is signed. */
export function unpackedCopy(version: Version, { copy, outside, toOurs, setting }: CopyContext): Version {
  if (copy.untouched || version.unpacked || setting === 'never' || !hasWinmail(version)) return version;
  const { sign, encrypt } = copy.protection;
  const isChanged =
    sign !== null || encrypt !== null || copy.linksFiles || version.opened || setting === 'always';
  // Our own Outlook reads what it wrote.
  if (!isChanged && !outside && toOurs) return version;
  if (!isChanged && firstValue(version.entity.header, 'dkim-signature') !== null)
    return { ...version, notes: ['winmail.dat stays as it is: the DKIM signature of the mail covers it'] };
  const { mail, notes } = unpackedOnce(version);
  const isDone = mail.entity !== version.entity;
  return {
    ...version,
    ...mail,
    notes: [...(version.notes ?? []), ...notes],
    ...(isDone && { unpacked: true }),
  };
}

export const hasWinmail = ({ entity }: MailContent): boolean => [...entitiesOf(entity)].some(isWinmail);
