/**
 * Builds the emails that the gateway writes: notifications, codes, acknowledgements and alerts. They never quote the
 * message.
 *
 * Following RFC 3834, a notice is marked as automatic, and is never sent in reply to an automatic message.
 */

import { Buffer } from 'node:buffer';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { multipart } from '#domain/formats/mime/compose.ts';
import {
  addressField,
  firstValue,
  formatHeaderDate,
  type Header,
  namedAddressField,
  structuredField,
  textField,
} from '#domain/formats/mime/header.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { gatewayName } from '#domain/partners/notices/layout-texts.ts';
import { buildNoticeBody } from '#domain/partners/notices/notice-body.ts';
import type { Letterhead, Notice } from '#domain/partners/notices/notice-content.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { referenceFields } from './dsn.ts';

/** Stripped from external mail, like all `X-Sealgate` fields. */
export const NOTICE_HEADER = 'X-Sealgate-Notice';

const BOUNDARY = '=_notice'; // `=_` occurs in neither quoted-printable nor base64.

export interface NoticeInput extends Notice {
  readonly letterhead: Letterhead;
  readonly nowMs: number;
  readonly messageId: string;
  /** It responds to a message from its recipient (RFC 3834 §5). */
  readonly isReply?: boolean;
  /** The header of the message that the notice refers to. Only its Message-ID is used. */
  readonly original?: Header | null;
  readonly replyTo?: string | undefined;
  /** A token by which the gateway recognises its own notice. */
  readonly mark?: string;
  readonly files?: readonly NoticeFile[] | undefined;
}

export interface NoticeFile {
  /** ASCII without quotes. */
  readonly name: string;
  readonly type: string;
  readonly content: Uint8Array;
}

/** Throws `HeaderFieldRefused` when a field holds a line break or a control character. */
export function buildNotice(input: NoticeInput): Uint8Array[] {
  const isFromGateway = input.from.startsWith('MAILER-DAEMON@');
  const fromName = input.fromName ?? (isFromGateway ? gatewayName(input.language) : undefined);
  const { subject, toEntity } = buildNoticeBody({ ...input, fromName }, input.letterhead);
  const mailbox = (field: string, address: string, name: string | undefined): Uint8Array =>
    name === undefined ? addressField(field, address) : namedAddressField(field, name, address);
  const fields = Buffer.concat([
    structuredField('Date', formatHeaderDate(input.nowMs)),
    mailbox('From', input.from, fromName),
    ...(input.replyTo === undefined ? [] : [addressField('Reply-To', input.replyTo)]),
    mailbox('To', input.to, input.toName),
    textField('Subject', subject),
    structuredField('Message-ID', input.messageId),
    ...referenceFields(input.original ?? null),
    structuredField('Auto-Submitted', input.isReply ? 'auto-replied' : 'auto-generated'),
    ...(input.mark === undefined ? [] : [structuredField(NOTICE_HEADER, input.mark)]),
    structuredField('MIME-Version', '1.0'),
  ]);
  if (!input.files) return [...toEntity(fields)];
  return [...multipart(fields, 'multipart/mixed', BOUNDARY, [toEntity(), ...input.files.map(toAttachment)])];
}

function toAttachment({ name, type, content }: NoticeFile): Iterable<Uint8Array> {
  const fields = Buffer.concat([
    structuredField('Content-Type', type),
    structuredField('Content-Disposition', `attachment; filename="${name}"`),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
  return entityChunks(fields, encodeBase64([content]));
}

/** Whether an automatic reply is allowed (RFC 3834 §2): not to automatic messages, list mail or bounces. */
export function canAutoReply(sender: string | null, header: Header): boolean {
  if (sender === null || isAutomatedSender(sender)) return false;
  return !isAutomatic(header) && !isFromList(header);
}

/** Unlike `canAutoReply`, this ignores X-Auto-Response-Suppress, which Exchange adds to what a person sends to a group. */
export const isWrittenByPerson = (sender: string | null, header: Header): boolean =>
  sender !== null && !isAutomatedSender(sender) && !isAutoSubmitted(header) && !isFromList(header);

/** RFC 3834 §5: any value other than `no` marks an automatic message. */
function isAutoSubmitted(header: Header): boolean {
  const submitted = firstValue(header, 'auto-submitted');
  return submitted !== null && !/^no\b/i.test(submitted);
}

export function isAutomatic(header: Header): boolean {
  if (isAutoSubmitted(header)) return true;
  return header.fields.some(
    (field) => field.key === 'x-auto-response-suppress' && !/^none$/i.test(field.value),
  );
}

/** RFC 2919, RFC 2369, and the Precedence field that came before them. */
export function isFromList(header: Header): boolean {
  if (header.fields.some((field) => field.key === 'list-id' || field.key === 'list-unsubscribe')) return true;
  return /^(?:bulk|list|junk)$/i.test(firstValue(header, 'precedence') ?? '');
}

/** RFC 3834 §2 and RFC 2142: local parts used by automated senders. */
const isAutomatedSender = (address: string): boolean =>
  /^(?:mailer-daemon|no-?reply|do-?not-?reply|owner-[^@]*|[^@]*-(?:request|owner|bounces?))@/i.test(address);

/**
 * The sender domain for messages from the gateway to an internal user.
 *
 * The gateway's host name belongs to the first organisation or to the hosting provider, so users of other organisations
 * get these messages from their own mail domain. `organisation` is the recipient's; it is null or absent if the
 * recipient is external or there is only one organisation.
 */
export function reportDomain(to: string, hostname: string, organisation: string | null | undefined): string {
  const isFirst = (organisation ?? FIRST_ORGANISATION) === FIRST_ORGANISATION;
  return isFirst ? hostname : lowerCaseDomain(to);
}

const lowerCaseDomain = (address: string): string =>
  address.slice(address.lastIndexOf('@') + 1).toLowerCase();

/**
 * The organisation that owns an address. `owners` maps mail domains to organisations, and is empty or absent if there
 * is only one.
 */
export const findOwningOrganisation = (
  address: string,
  owners: Readonly<Record<string, string>> = {},
): string | null => owners[lowerCaseDomain(address)] ?? null;
