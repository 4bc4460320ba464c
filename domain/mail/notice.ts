/**
 * Short notices of the gateway to a person: "back to sender", acknowledgements, alerts. Plain text, no quotes.
 *
 * RFC 3834: a notice says that a program wrote it, goes out from the null sender, and never answers a program.
 */

import { Buffer } from 'node:buffer';
import { dateText } from '#domain/formats/mime/date-text.ts';
import {
  addressField,
  firstValue,
  type Header,
  namedAddressField,
  structuredField,
  textField,
} from '#domain/formats/mime/header.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { entityPieces } from '#domain/formats/mime/split-header.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { referenceFields } from './dsn.ts';

/** Removed from whatever strangers send, like all fields of this name. */
export const NOTICE_MARK = 'X-Sealgate-Notice';

interface NoticeFacts {
  readonly from: string;
  /** What a mail program lists in place of the address. */
  readonly fromName?: string;
  readonly to: string;
  readonly subject: string;
  /** Lines separated by LF or CRLF. */
  readonly text: string;
  readonly nowMs: number;
  readonly messageId: string;
  /** `auto-replied` answers a mail, `auto-generated` comes of itself (RFC 3834 §5). */
  readonly kind: 'auto-replied' | 'auto-generated';
  /** Header of the mail that it is about; only its id is taken. */
  readonly original?: Header | null;
  /** Proof that this gateway wrote it, for itself. */
  readonly mark?: string;
}

/** Throws `HeaderFieldRefused` when a field holds a line break or a control character. */
export function buildNotice(facts: NoticeFacts): Uint8Array[] {
  const fields = Buffer.concat([
    structuredField('Date', dateText(facts.nowMs)),
    facts.fromName === undefined
      ? addressField('From', facts.from)
      : namedAddressField('From', facts.fromName, facts.from),
    addressField('To', facts.to),
    textField('Subject', facts.subject),
    structuredField('Message-ID', facts.messageId),
    ...referenceFields(facts.original ?? null),
    structuredField('Auto-Submitted', facts.kind),
    ...(facts.mark === undefined ? [] : [structuredField(NOTICE_MARK, facts.mark)]),
    structuredField('MIME-Version', '1.0'),
    structuredField('Content-Type', 'text/plain; charset=utf-8'),
    structuredField('Content-Transfer-Encoding', 'quoted-printable'),
  ]);
  const text = utf8Bytes(`${facts.text.replace(/\r?\n|\r/g, '\r\n').trimEnd()}\r\n`);
  return [...entityPieces(fields, encodeQuotedPrintable([text]))];
}

/** Whether a notice may answer this mail (RFC 3834 §2): not a program, not a list, not a bounce. */
export function mayAutoReply(sender: string | null, header: Header): boolean {
  if (sender === null || isProgramAddress(sender)) return false;
  return !isAutomatic(header) && !isFromList(header);
}

/** RFC 3834 §5: anything but `no` was made by a program. */
export function isAutomatic(header: Header): boolean {
  const submitted = firstValue(header, 'auto-submitted');
  if (submitted !== null && !/^no\b/i.test(submitted)) return true;
  return header.fields.some(
    (field) => field.key === 'x-auto-response-suppress' && !/^none$/i.test(field.value),
  );
}

/** RFC 2919, RFC 2369, and the Precedence field that came before them. */
export function isFromList(header: Header): boolean {
  if (header.fields.some((field) => field.key === 'list-id' || field.key === 'list-unsubscribe')) return true;
  return /^(?:bulk|list|junk)$/i.test(firstValue(header, 'precedence') ?? '');
}

/** RFC 3834 §2 and RFC 2142: names that programs use. */
const isProgramAddress = (address: string): boolean =>
  /^(?:mailer-daemon|no-?reply|do-?not-?reply|owner-[^@]*|[^@]*-(?:request|owner|bounces?))@/i.test(address);

/**
 * The domain that mails of the gateway to one of our people come from.
 *
 * The gateway's own name is the one that the first organisation, or the data centre, has given it. People of another
 * organisation get these mails from their own mail domain.
 * `organisation`: of the address; null or absent: it is a stranger's, or there is one organisation only.
 */
export function reportDomain(to: string, hostname: string, organisation: string | null | undefined): string {
  const isFirst = (organisation ?? FIRST_ORGANISATION) === FIRST_ORGANISATION;
  return isFirst ? hostname : domainOf(to);
}

const domainOf = (address: string): string => address.slice(address.lastIndexOf('@') + 1).toLowerCase();

/** By the mail domains of all organisations; empty or absent where there is one only. */
export const ownerOf = (address: string, owners: Readonly<Record<string, string>> = {}): string | null =>
  owners[domainOf(address)] ?? null;
