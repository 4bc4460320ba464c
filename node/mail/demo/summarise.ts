/** Describes a captured message from what is visible without keys. Runs once, on arrival, because the admin UI polls the list. */
import { firstValue, type Header } from '#domain/formats/mime/header.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import { isLanguage } from '#domain/kernel/language.ts';
import { detectProtection } from '#domain/mail/structure/protection-kind.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { readPartText } from '#domain/partners/pdf/message-content.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';

export interface MessageSummary {
  /** Unfolded, but encoded words are not decoded. Empty if absent. */
  readonly subject: string;
  /**
   * `opened`: it arrived encrypted and was decrypted for one of our users. `written-online`: it was written in webmail or
   * the reply portal.
   */
  readonly protection:
    | 'smime-encrypted'
    | 'smime-signed'
    | 'openpgp-encrypted'
    | 'openpgp-signed'
    | 'pdf-encrypted'
    | 'opened'
    | 'written-online'
    | 'clear';
  /** All but `message` are written by the gateway. `password`: a notification that tells the sender a password. */
  readonly kind: 'message' | 'notification' | 'password' | 'code' | 'report';
  /** Its own Message-ID, followed by that of the message to which it refers. */
  readonly messageIds: readonly string[];
  /** From the gateway's Received field; null for a message that the gateway wrote. */
  readonly spoolId: string | null;
  /** The one-time code, if `kind` is `code`. */
  readonly code: string | null;
  readonly passwords: readonly SharedPassword[];
}

/** A password that the sender is asked to pass on. */
interface SharedPassword {
  readonly recipient: string;
  readonly method: 'pdf' | 'webmail';
  readonly password: string;
}

const UNPARSED: MessageSummary = {
  subject: '',
  protection: 'clear',
  kind: 'message',
  messageIds: [],
  spoolId: null,
  code: null,
  passwords: [],
};

export function summarise(raw: Buffer): MessageSummary {
  const octets = toOctets(raw);
  const parsed = parseMime(octets);
  if (parsed.kind === 'failed') return UNPARSED;
  const { header, contentType, children } = parsed.value;
  const body = (contentType.value === 'multipart/signed' && children[0]) || parsed.value;
  const spoolId = extractSpoolId(header);
  // Anyone can imitate a notification, but not without a Received field.
  const notice = spoolId === null && isNoticeBody(body) ? readNotice(octets, body) : null;
  return {
    ...UNPARSED,
    subject: firstValue(header, 'subject')?.trim() ?? '',
    protection: isPdfCarrier(octets, body) ? 'pdf-encrypted' : detectVisibleProtection(octets, parsed.value),
    kind: body.contentType.value === 'multipart/report' ? 'report' : 'message',
    messageIds: ['message-id', 'in-reply-to'].flatMap(
      (name) => /<[^<>\s]+>/.exec(firstValue(header, name) ?? '') ?? [],
    ),
    spoolId,
    ...notice,
  };
}

function extractSpoolId(header: Header): string | null {
  const id = /\sid ([\w.-]+)/.exec(firstValue(header, 'received') ?? '')?.[1] ?? '';
  return isSpoolId(id) ? id : null;
}

function detectVisibleProtection(octets: Octets, entity: MimeEntity): MessageSummary['protection'] {
  const protection = detectProtection(octets, entity);
  if (protection?.kind === 'encrypted') return `${protection.technology}-encrypted`;
  const status = firstValue(entity.header, 'x-sealgate-status') ?? '';
  if (/\bstatus=from-/.test(status)) return 'written-online';
  if (/;\s*encryption=opened/.test(status)) return 'opened';
  return protection?.kind === 'signed' ? `${protection.technology}-signed` : 'clear';
}

/** Recognises the text that `buildNoticeBody` writes. */
const isNoticeBody = ({ contentType }: MimeEntity): boolean =>
  contentType.value === 'multipart/alternative' && contentType.parameters.get('boundary') === '=_alternative';

/** The gateway's cover text and an encrypted PDF, and nothing else. */
function isPdfCarrier(octets: Octets, { children }: MimeEntity): boolean {
  const [text, file, ...others] = children;
  if (!text || !isNoticeBody(text) || file?.contentType.value !== 'application/pdf') return false;
  return others.length === 0 && Buffer.from(concatChunks(decodedBody(octets, file))).includes('/Encrypt');
}

function readNotice(octets: Octets, body: MimeEntity): Pick<MessageSummary, 'kind' | 'code' | 'passwords'> {
  const [plain] = body.children;
  const text = plain ? readPartText(octets, plain).text.replaceAll('\r\n', '\n') : '';
  const code = /^ +(\d{4} \d{4})$/m.exec(text)?.[1] ?? null;
  const passwords = extractPasswords(text, firstValue(body.header, 'content-language')?.trim());
  const kind = passwords.length > 0 ? 'password' : 'notification';
  return { kind: code === null ? kind : 'code', code, passwords };
}

/** The sender's notification has a paragraph for each recipient: the address, then the method and the password. */
function extractPasswords(text: string, language: string | undefined): SharedPassword[] {
  if (!isLanguage(language)) return [];
  const t = noticeTexts(language);
  const label = t('sender.password', { password: '' }).trimEnd();
  return text.split('\n\n').flatMap((paragraph): SharedPassword[] => {
    const [recipient = '', outcome = ''] = paragraph.split('\n').map((line) => line.trim());
    const method = (['pdf', 'webmail'] as const).find((name) => outcome.startsWith(t(`sender.${name}`)));
    const password = outcome.split(label)[1]?.trim();
    return method && password ? [{ recipient, method, password }] : [];
  });
}
