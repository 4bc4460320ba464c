/**
 * Determines the protection that a queue entry really has, from its queue header and the start of its bytes. Only the
 * forms that the gateway itself writes are recognised; anything else is unprotected.
 */

import { decodeBase64 } from '#domain/formats/mime/base64.ts';
import { fieldsNamed, type Header, parseHeader } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { type Parameterised, parseParameterised } from '#domain/formats/mime/parameters.ts';
import { decodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { decodeSubject, sanitizeLine } from '#domain/formats/mime/subject.ts';
import { escapeHtml } from '#domain/kernel/text/escape-html.ts';
import type { AutomaticMessage } from '#domain/mail/automatic-message.ts';
import { HIDDEN_SUBJECT, revealsSubject } from '#domain/mail/headers/header-protection.ts';
import { detectStripping } from '#domain/mail/stripped-message.ts';
import { cmsKindFromPrefix } from '#domain/mail/structure/protection-kind.ts';
import { NOTICE_BODY_BOUNDARY } from '#domain/partners/notices/notice-body.ts';
import type { Protection } from '#domain/policy/planning/plan.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import { parseContent } from '#node/mail/pipeline/content/content.ts';
import type { QueuedForWebmail, QueueHeader } from '#node/storage/queue/queue-header.ts';
import { hasSealedMagic } from '#node/storage/spool/sealed-file.ts';
import { PrefixReader } from './prefix-reader.ts';

export type InspectedProtection = Pick<Protection, 'encrypt' | 'tlsLevel' | 'headers' | 'stripping'>;

/** What the entry was made from. */
export interface Original {
  readonly subject: string;
  readonly header: Header;
  /** The fields that a rule has added, which are meant to be visible. */
  readonly addedFields: readonly { readonly key: string; readonly value: string }[];
  readonly automatic: AutomaticMessage | undefined;
}

/** A header, with a reader positioned at the start of its body. */
interface Part {
  readonly header: Header;
  readonly type: Parameterised;
  readonly body: PrefixReader;
}

export const NOT_PROTECTED: InspectedProtection = {
  encrypt: null,
  tlsLevel: undefined,
  headers: 'copied',
  stripping: undefined,
};

/** Whole base64 groups from the first line, enough for the type of a CMS message or an OpenPGP packet. */
const BASE64_START_CHARS = 56;
const SEALED_START_BYTES = 4;
/** A stripped message has its explanation at the start, and is seldom longer. */
const STRIPPED_START_BYTES = 256 * 1024;
/** A Public-Key Encrypted Session Key packet, with which an encrypted message begins (RFC 9580 §4.2, §5.1). */
const OPENPGP_SESSION_KEY_PACKET = 0xc1;

/** `reader` must be at the start of the entry's bytes. */
export function inspectEntry(
  entry: OutgoingCopy,
  reader: PrefixReader,
  original: Original,
): InspectedProtection {
  const { webmail } = entry.header;
  if (webmail) return inspectMailboxEntry(webmail, entry.followedBy ?? [], reader, original);
  if (isBoundToTls(entry.header))
    return { ...NOT_PROTECTED, encrypt: 'tls', tlsLevel: entry.header.tls?.level };
  const message = readPart(reader);
  if (!message) return NOT_PROTECTED;
  const encrypt = detectEncryption(message);
  if (encrypt) return encrypted(encrypt, isSubjectReplaced(message.header, original));
  const content = unwrapSignature(message);
  const firstPart = content?.type.value === 'multipart/mixed' ? readFirstPart(content) : null;
  if (isNoticeBody(firstPart)) return encrypted('pdf', hasOwnSubject(message.header, firstPart, original));
  return { ...NOT_PROTECTED, stripping: inspectStripping(reader, original) };
}

const encrypted = (encrypt: Protection['encrypt'], hidesSubject: boolean): InspectedProtection => ({
  ...NOT_PROTECTED,
  encrypt,
  headers: hidesSubject ? 'hidden' : 'copied',
});

/** REQUIRETLS must be set too, because a gateway version that does not know the `tls` field relies on it. */
const isBoundToTls = ({ tls, envelope, ignoresTlsDemands }: QueueHeader): boolean =>
  tls !== undefined && envelope.requireTls && !ignoresTlsDemands;

/** A webmail entry is a few readable fields and a sealed file. Its follow-ups leave unencrypted, so they must be notices. */
function inspectMailboxEntry(
  { headerBytes }: QueuedForWebmail,
  followUps: readonly OutgoingCopy[],
  reader: PrefixReader,
  original: Original,
): InspectedProtection {
  const header = parseHeader(reader.read(headerBytes), 0);
  if (!header || !hasSealedMagic(reader.read(SEALED_START_BYTES))) return NOT_PROTECTED;
  let hidesSubject = isSubjectReplaced(header, original);
  for (const { chunks } of followUps) {
    const notification = readPart(new PrefixReader(chunks));
    const content = notification && unwrapSignature(notification);
    if (!notification || !isNoticeBody(content)) return NOT_PROTECTED;
    hidesSubject &&= hasOwnSubject(notification.header, content, original);
  }
  return encrypted('webmail', hidesSubject);
}

function detectEncryption(message: Part): 'smime' | 'openpgp' | null {
  const { type, body } = message;
  if (type.value === 'multipart/encrypted') return isPgpMime(message) ? 'openpgp' : null;
  // RFC 8551 §3.2.2
  const isEnveloped = /^(?:auth)?enveloped-data$/i.test(type.parameters.get('smime-type') ?? '');
  if (type.value !== 'application/pkcs7-mime' || !isEnveloped) return null;
  return cmsKindFromPrefix(readBase64Start(body)) === 'encrypted' ? 'smime' : null;
}

/** RFC 3156 §4 */
function isPgpMime(message: Part): boolean {
  const { type, body } = message;
  if (readFirstPart(message)?.type.value !== 'application/pgp-encrypted') return false;
  const version = body.readUntil(`\r\n--${type.parameters.get('boundary')}\r\n`);
  if (version?.trim() !== 'Version: 1' || !readPart(body)) return false;
  const isArmoured = body.readUntil('-----BEGIN PGP MESSAGE-----\r\n\r\n') === '';
  return isArmoured && readBase64Start(body)[0] === OPENPGP_SESSION_KEY_PACKET;
}

/** A PDF's carrier is recognised by its text. The PDF is generated as it is read, and would stay in memory once started. */
const isNoticeBody = (part: Part | null): part is Part =>
  part?.type.value === 'multipart/alternative' &&
  part.type.parameters.get('boundary') === NOTICE_BODY_BOUNDARY;

function inspectStripping(
  reader: PrefixReader,
  { automatic, header, addedFields }: Original,
): Protection['stripping'] {
  if (!automatic) return undefined;
  const start = parseContent(toOctets(reader.readFromStart(STRIPPED_START_BYTES)));
  const addedSubjects = addedFields.flatMap(({ key, value }) => (key === 'subject' ? value.trim() : []));
  return start ? detectStripping(automatic, start.octets, start.entity, header, addedSubjects) : undefined;
}

/** The outer header of an encrypted message has at most the placeholder (RFC 9788 §3.2.1). */
const isSubjectReplaced = (header: Header, original: Original): boolean =>
  fieldsNamed(header, 'subject').every(({ value }) => value === HIDDEN_SUBJECT) &&
  !hasRevealingField(header, original);

/** The subject of a notice may resemble the original's by chance. It is then also the title of the notice's HTML. */
function hasOwnSubject(header: Header, notice: Part, original: Original): boolean {
  if (fieldsNamed(header, 'subject').length > 1 || hasRevealingField(header, original)) return false;
  const subject = decodeSubject(header);
  if (original.subject === '' || !subject.includes(original.subject)) return true;
  const text = notice.body.decode(decodeQuotedPrintable);
  const title = text.readUntil('<title>') === null ? null : text.readUntil('</title>');
  return title !== null && sanitizeLine(Buffer.from(title, 'latin1').toString()) === escapeHtml(subject);
}

const hasRevealingField = ({ fields }: Header, { subject, addedFields }: Original): boolean =>
  fields.some((field) => !addedFields.some(({ key }) => key === field.key) && revealsSubject(field, subject));

/** Null if the header exceeds the limits, or if mail clients could disagree on the type. */
function readPart(body: PrefixReader): Part | null {
  const header = body.readHeader();
  const [type, ...otherTypes] = header ? fieldsNamed(header, 'content-type') : [];
  if (!header || otherTypes.length > 0) return null;
  return { header, type: parseParameterised(type?.value ?? 'text/plain'), body };
}

/** Null if there is a preamble, which could hold anything. */
function readFirstPart({ type, body }: Part): Part | null {
  const delimiter = `--${type.parameters.get('boundary')}\r\n`;
  return body.read(delimiter.length).toString('latin1') === delimiter ? readPart(body) : null;
}

/** The content of an opaque signature follows a few bytes of DER, which only garble the first field of its header. */
function unwrapSignature(part: Part): Part | null {
  if (part.type.value === 'multipart/signed') return readFirstPart(part);
  const isOpaque = part.type.parameters.get('smime-type') === 'signed-data';
  return isOpaque ? readPart(part.body.decode(decodeBase64)) : part;
}

const readBase64Start = (body: PrefixReader): Buffer =>
  Buffer.from(body.read(BASE64_START_CHARS).toString('latin1'), 'base64');
