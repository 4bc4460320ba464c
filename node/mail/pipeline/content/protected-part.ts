/** Detects, without any keys, how a MIME part is protected and which parts of a message are still protected. */

import { getDisposition, getFileName, isWinmail } from '#domain/formats/mime/attachment.ts';
import { findLine, latin1Text } from '#domain/formats/mime/text.ts';
import { decodedBody, decodedPrefix } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { isActiveContent } from '#domain/mail/disarm/disarm-message.ts';
import { hasArmourMark } from '#domain/mail/structure/armour-mark.ts';
import { findArmourInBlockquotes, findEmbeddedArmour } from '#domain/mail/structure/embedded-armour.ts';
import { isUnencryptedArmour } from '#domain/mail/structure/openpgp-structure.ts';
import { detectProtection } from '#domain/mail/structure/protection-kind.ts';
import type { UnprocessedContent } from '#domain/mail/structure/verdict.ts';
import { detectCmsType } from '#node/formats/crypto/cms/cms-type.ts';
import type { MailContent } from './content.ts';

interface ProtectedPart {
  readonly kind: 'encrypted' | 'signed' | 'compressed';
  /** `file`: a protected document rather than a protected message. */
  readonly form: 'multipart' | 'cms' | 'inline' | 'html' | 'file';
}

const ARMOUR_START = '-----BEGIN PGP MESSAGE-----';

/** Returns null for ordinary content. Child parts are not inspected. */
export function detectPartProtection(content: MailContent): ProtectedPart | null {
  const { octets, entity } = content;
  const type = entity.contentType.value;
  const name = getFileName(entity);
  if (type === 'multipart/signed') return { kind: 'signed', form: 'multipart' };
  if (type === 'multipart/encrypted') return { kind: 'encrypted', form: 'multipart' };
  if (entity.children.length > 0) return null;
  if (isCmsName(type, name)) return detectCms(content, name);
  if (/^application\/(?:pgp|(?:x-)?pkcs7)-signature$/.test(type)) return { kind: 'signed', form: 'file' };
  if (type === 'application/pgp-encrypted' || /\.(?:pgp|gpg|asc)$/i.test(name))
    return detectOpenPgpFile(content);
  // Without an extension, the first byte of a binary message is too weak a sign.
  if (type === 'application/octet-stream' && !name.includes('.'))
    return readDecodedHead(content, ARMOUR_START.length) === ARMOUR_START ? detectOpenPgpFile(content) : null;
  if (type === 'text/html') return detectArmourInHtml(content);
  if (type !== 'text/plain' && type !== 'application/pgp') return null;
  const inline = detectProtection(octets, entity);
  if (!inline && !findEmbeddedArmour(octets, entity)) return null;
  const kind = inline?.kind === 'inline-signed' ? 'signed' : 'encrypted';
  if (isTextFile(entity)) return detectOpenPgpFile(content) ?? { kind, form: 'file' };
  return { kind, form: 'inline' };
}

/** Whether a text part is an attachment rather than the body. Some clients name an inline PGP body `msg.asc`. */
export function isTextFile(entity: MimeEntity): boolean {
  const name = getFileName(entity);
  if (name === '') return getDisposition(entity) === 'attachment';
  return !/^(?:msg|message|encrypted)\.(?:asc|pgp)$/i.test(name);
}

/** Scripts and webmail send the encrypted text of a message as a file, under a generic name such as `msg.asc`. */
export function isEncryptedMessageFile(content: MailContent): boolean {
  const name = getFileName(content.entity);
  if (!/^(?:msg|message|encrypted|noname|)(?:\.(?:asc|pgp|gpg))?$/i.test(name)) return false;
  const protection = detectPartProtection(content);
  return protection?.kind === 'encrypted' && protection.form === 'file';
}

/** `smime.p7m` is a message (RFC 8551 §3.2.1); `contract.pdf.p7m` is a document. */
export const hasSmimeMessageFileName = (entity: MimeEntity): boolean =>
  /^(?:smime\.p7[mz])?$/i.test(getFileName(entity));

const isCmsName = (type: string, name: string): boolean =>
  /^application\/(?:x-)?pkcs7-mime$/.test(type) || /\.p7[mz]$/i.test(name);

function detectCms({ octets, entity }: MailContent, name: string): ProtectedPart | null {
  if (/^certs-only$/i.test(entity.contentType.parameters.get('smime-type') ?? '') || /\.p7c$/i.test(name)) {
    return null;
  }
  switch (detectCmsType(decodedPrefix(octets, entity))) {
    case 'signed':
      return { kind: 'signed', form: hasSmimeMessageFileName(entity) ? 'cms' : 'file' };
    case 'compressed':
      return { kind: 'compressed', form: 'cms' };
    case 'other':
      return null;
    default:
      return { kind: 'encrypted', form: 'cms' };
  }
}

const HEAD_BYTES = 4096;

export function readDecodedHead({ octets, entity }: MailContent, bytesMax: number): string {
  let head = '';
  for (const chunk of decodedPrefix(octets, entity)) {
    head += latin1Text(chunk.subarray(0, bytesMax - head.length));
    if (head.length >= bytesMax) break;
  }
  return head;
}

/** Detects armoured data, or binary data that starts with a session key packet (RFC 9580 §5.1, §5.3). Key files do not match. */
function detectOpenPgpFile(part: MailContent): ProtectedPart | null {
  const head = readDecodedHead(part, HEAD_BYTES);
  const armour = /^-----BEGIN PGP (MESSAGE|SIGNATURE)-----/m.exec(head)?.[1];
  if (armour === 'SIGNATURE') return { kind: 'signed', form: 'file' };
  if (armour === 'MESSAGE' && isUnencryptedArmour(head)) return { kind: 'signed', form: 'file' };
  // Symantec's products write a marker packet first (§5.8).
  const isBinary = /^(?:[\xa8\xca]\x03PGP)?[\x84-\x86\x8c-\x8e\xc1\xc3]/.test(head);
  return armour === 'MESSAGE' || isBinary ? { kind: 'encrypted', form: 'file' } : null;
}

const ARMOUR_IN_HTML = /(?:^|[\n>])[ \t]*-----BEGIN PGP (SIGNED )?MESSAGE-----/;

function detectArmourInHtml({ octets, entity }: MailContent): ProtectedPart | null {
  if (findEmbeddedArmour(octets, entity)) return { kind: 'encrypted', form: 'html' };
  if (!hasArmourMark(octets, entity) || findArmourInBlockquotes(octets, entity).length > 0) return null;
  const armour = findLine(decodedBody(octets, entity), ARMOUR_IN_HTML);
  return armour && { kind: armour[1] ? 'signed' : 'encrypted', form: 'html' };
}

/** Whether there is markup, even inside `winmail.dat`, that a mail client might render on one page with adjacent text. */
export function containsMarkup(entity: MimeEntity): boolean {
  return [...walkEntities(entity)].some(
    (part) =>
      part.children.length === 0 &&
      (isActiveContent(part.contentType.value) ||
        isWinmail(part) ||
        /^(?:message\/|text\/(?!plain$|calendar$|csv$|vcard$|x-vcard$))/.test(part.contentType.value) ||
        /\.(?:x?html?|svg|xml|mht|eml)$/i.test(getFileName(part))),
  );
}

/**
 * Lists the outermost parts that are still protected. The original message in a
 * report (RFC 6522 §3) is excluded: the recipient wrote it, and it was protected for someone else.
 */
export function findProtectedParts({ octets, entity }: MailContent): UnprocessedContent[] {
  const found: UnprocessedContent[] = [];
  const collect = (part: MimeEntity, inAttachedMessage: boolean): void => {
    const protection = detectPartProtection({ octets, entity: part });
    if (protection === null) {
      const isAttachedMessage = isMessage(part);
      const isReport = part.contentType.value === 'multipart/report';
      for (const child of part.children)
        if (!isReport || !isMessage(child)) collect(child, inAttachedMessage || isAttachedMessage);
      return;
    }
    const { kind, form } = protection;
    if (kind === 'compressed') return;
    const reason = form === 'html' ? 'in-html' : 'form';
    found.push({ what: kind, why: inAttachedMessage ? 'attached-mail' : reason });
  };
  collect(entity, false);
  return found;
}

export const hasEncryptedPart = (content: MailContent): boolean =>
  findProtectedParts(content).some(({ what }) => what === 'encrypted');

const isMessage = ({ contentType }: MimeEntity): boolean => contentType.value.startsWith('message/');
