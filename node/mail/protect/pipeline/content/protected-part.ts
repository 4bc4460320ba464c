/** Detects, without any keys, how a MIME part is protected and which parts of a message are still protected. */

import { dispositionOf, fileNameOf, isWinmail } from '#domain/formats/mime/attachment.ts';
import { findLine, latin1Text } from '#domain/formats/mime/text.ts';
import { decodedBody, decodedPrefix } from '#domain/formats/mime/transfer.ts';
import { entitiesOf, type MimeEntity } from '#domain/formats/mime/tree.ts';
import { hasArmourMark } from '#domain/mail/armour-mark.ts';
import { isActive } from '#domain/mail/disarm-mail.ts';
import { isUnencryptedArmour } from '#domain/mail/openpgp-structure.ts';
import { protectionOf } from '#domain/mail/protection-kind.ts';
import type { LeftClosed } from '#domain/mail/verdict.ts';
import { cmsTypeOf } from '#node/formats/crypto/cms/cms-type.ts';
import type { MailContent } from './content.ts';

interface ProtectedPart {
  readonly what: 'encrypted' | 'signed' | 'compressed';
  /** `file`: a protected document rather than a protected message. */
  readonly form: 'multipart' | 'cms' | 'inline' | 'html' | 'file';
}

/** Returns null for ordinary content. Child parts are not inspected. */
export function protectedPart(mail: MailContent): ProtectedPart | null {
  const { octets, entity } = mail;
  const type = entity.contentType.value;
  const name = fileNameOf(entity);
  if (type === 'multipart/signed') return { what: 'signed', form: 'multipart' };
  if (type === 'multipart/encrypted') return { what: 'encrypted', form: 'multipart' };
  if (entity.children.length > 0) return null;
  if (isCmsName(type, name)) return cmsPart(mail, name);
  if (/^application\/(?:pgp|(?:x-)?pkcs7)-signature$/.test(type)) return { what: 'signed', form: 'file' };
  if (type === 'application/pgp-encrypted' || /\.(?:pgp|gpg|asc)$/i.test(name)) return openPgpFile(mail);
  if (type === 'text/html') return htmlPart(mail);
  const inline = type === 'text/plain' || type === 'application/pgp' ? protectionOf(octets, entity) : null;
  if (!inline) return null;
  const what = inline.kind === 'inline-encrypted' ? 'encrypted' : 'signed';
  if (isTextFile(entity)) return openPgpFile(mail) ?? { what, form: 'file' };
  return { what, form: 'inline' };
}

/** Whether a text part is an attachment rather than the body. Some clients name an inline PGP body `msg.asc`. */
export function isTextFile(entity: MimeEntity): boolean {
  const name = fileNameOf(entity);
  if (name === '') return dispositionOf(entity) === 'attachment';
  return !/^(?:msg|message|encrypted)\.(?:asc|pgp)$/i.test(name);
}

/** `smime.p7m` is a message (RFC 8551 §3.2.1); `contract.pdf.p7m` is a document. */
export const isMessageName = (entity: MimeEntity): boolean =>
  /^(?:smime\.p7[mz])?$/i.test(fileNameOf(entity));

const isCmsName = (type: string, name: string): boolean =>
  /^application\/(?:x-)?pkcs7-mime$/.test(type) || /\.p7[mz]$/i.test(name);

function cmsPart({ octets, entity }: MailContent, name: string): ProtectedPart | null {
  if (/^certs-only$/i.test(entity.contentType.parameters.get('smime-type') ?? '') || /\.p7c$/i.test(name)) {
    return null;
  }
  switch (cmsTypeOf(decodedPrefix(octets, entity))) {
    case 'signed':
      return { what: 'signed', form: isMessageName(entity) ? 'cms' : 'file' };
    case 'compressed':
      return { what: 'compressed', form: 'cms' };
    case 'other':
      return null;
    default:
      return { what: 'encrypted', form: 'cms' };
  }
}

const HEAD_OCTETS = 4096;

export function headOf({ octets, entity }: MailContent, octetsMax: number): string {
  let head = '';
  for (const piece of decodedPrefix(octets, entity)) {
    head += latin1Text(piece.subarray(0, octetsMax - head.length));
    if (head.length >= octetsMax) break;
  }
  return head;
}

/** Detects armoured data, or binary data that starts with a session key packet (RFC 9580 §5.1, §5.3). Key files do not match. */
function openPgpFile(part: MailContent): ProtectedPart | null {
  const head = headOf(part, HEAD_OCTETS);
  const armour = /^-----BEGIN PGP (MESSAGE|SIGNATURE)-----/m.exec(head)?.[1];
  if (armour === 'SIGNATURE') return { what: 'signed', form: 'file' };
  if (armour === 'MESSAGE' && isUnencryptedArmour(head)) return { what: 'signed', form: 'file' };
  // Symantec's products write a marker packet first (§5.8).
  const isBinary = /^(?:[\xa8\xca]\x03PGP)?[\x84-\x86\x8c-\x8e\xc1\xc3]/.test(head);
  return armour === 'MESSAGE' || isBinary ? { what: 'encrypted', form: 'file' } : null;
}

const ARMOUR_IN_HTML = /(?:^|[\n>])[ \t]*-----BEGIN PGP (SIGNED )?MESSAGE-----/;

function htmlPart({ octets, entity }: MailContent): ProtectedPart | null {
  if (!hasArmourMark(octets, entity)) return null;
  const armour = findLine(decodedBody(octets, entity), ARMOUR_IN_HTML);
  return armour && { what: armour[1] ? 'signed' : 'encrypted', form: 'html' };
}

/** Whether there is markup, even inside `winmail.dat`, that a mail client might render on one page with adjacent text. */
export function containsMarkup(entity: MimeEntity): boolean {
  return [...entitiesOf(entity)].some(
    (part) =>
      part.children.length === 0 &&
      (isActive(part.contentType.value) ||
        isWinmail(part) ||
        /^(?:message\/|text\/(?!plain$|calendar$|csv$|vcard$|x-vcard$))/.test(part.contentType.value) ||
        /\.(?:x?html?|svg|xml|mht|eml)$/i.test(fileNameOf(part))),
  );
}

/**
 * Lists the outermost parts that are still protected. `why` is the common reason, if known. The original message in a
 * report (RFC 6522 §3) is excluded: the recipient wrote it, and it was protected for someone else.
 */
export function stillProtectedParts({ octets, entity }: MailContent, why?: LeftClosed['why']): LeftClosed[] {
  const found: LeftClosed[] = [];
  const hasMarkup = containsMarkup(entity);
  const collect = (part: MimeEntity, inAttachedMessage: boolean): void => {
    const protection = protectedPart({ octets, entity: part });
    if (protection === null) {
      const isMail = isMessage(part);
      const isReport = part.contentType.value === 'multipart/report';
      for (const child of part.children)
        if (!isReport || !isMessage(child)) collect(child, inAttachedMessage || isMail);
      return;
    }
    const { what, form } = protection;
    if (what === 'compressed') return;
    const defaultReason = hasMarkup && what === 'encrypted' && form !== 'file' ? 'beside-html' : 'form';
    found.push({
      what,
      why: inAttachedMessage ? 'attached-mail' : form === 'html' ? 'in-html' : (why ?? defaultReason),
    });
  };
  collect(entity, false);
  return found;
}

const isMessage = ({ contentType }: MimeEntity): boolean => contentType.value.startsWith('message/');
