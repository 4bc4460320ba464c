/**
 * Inspects a message's header and builds the fields that `receive` prepends. Pure.
 *
 * Received is always added. A missing Message-ID, Date or From is added only to internal mail, because large providers
 * require them. External mail is not completed (RFC 5321 §6.4), and its DKIM signature may cover their absence.
 *
 * The message itself is not modified. One without a header gets an empty line, so that its text remains the body. An
 * mbox From line becomes a field, as in Postfix.
 */

import { isIPv6 } from 'node:net';
import { isKnownName } from '#domain/formats/mime/field-classes.ts';
import { formatHeaderDate, isMboxSeparator } from '#domain/formats/mime/header.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';
import type { Envelope, SessionInfo } from '#domain/formats/smtp/envelope.ts';
import { FROM_OUTSIDE } from '#domain/mail/author.ts';

export interface HeaderSummary {
  /** The number of fields before the first line that is not one. */
  readonly fields: number;
  readonly receivedLines: number;
  readonly hasMessageId: boolean;
  readonly hasDate: boolean;
  readonly hasFrom: boolean;
  /** `text`: the first line is not a field, or no field has a well-known name. */
  readonly startsWith: 'field' | 'mailbox-line' | 'text';
}

const CRLF = Buffer.from('\r\n');
const EMPTY_BUFFER = Buffer.alloc(0);
const FIELD = /^([!-9;-~]+)[ \t]*:/; // RFC 5322 §2.2, with white space before the colon (§4.5)

/** Finds the empty line after the header incrementally, scanning each chunk once. */
export class HeaderEndFinder {
  #bytesSeen = 0;
  #tail: Buffer = EMPTY_BUFFER;

  /** Returns the offset after the header's last line (before the empty line), or -1 if it has not arrived yet. */
  find(chunk: Uint8Array): number {
    const window = this.#bytesSeen === 0 ? asBuffer(chunk) : Buffer.concat([this.#tail, chunk]);
    const base = this.#bytesSeen - this.#tail.length;
    if (base === 0 && window.subarray(0, 2).equals(CRLF)) return 0;
    this.#bytesSeen += chunk.length;
    this.#tail = window.subarray(Math.max(0, window.length - 3));
    const offset = window.indexOf('\r\n\r\n');
    return offset === -1 ? -1 : base + offset + 2;
  }
}

export function readHeader(header: Buffer): HeaderSummary {
  let fields = 0;
  let fieldsEnded = false;
  let receivedLines = 0;
  let hasMessageId = false;
  let hasDate = false;
  let hasFrom = false;
  let hasKnownName = header.length === 0; // The message then starts with its own empty line.
  let startsWith: HeaderSummary['startsWith'] = 'field';
  for (let offset = 0; offset < header.length; ) {
    const end = findLineEnd(header, offset);
    const isFolded = isWhiteSpace(header[offset]);
    const name = isFolded ? undefined : readFieldName(header, offset, end);
    if (name === undefined) fieldsEnded ||= !isFolded;
    else if (!fieldsEnded) fields += 1;
    if (name === 'received') receivedLines += 1;
    else if (name === 'message-id') hasMessageId = true;
    else if (name === 'date') hasDate = true;
    else if (name === 'from') hasFrom = true;
    if (name !== undefined && isKnownName(name)) hasKnownName = true;
    if (offset === 0 && name === undefined) {
      startsWith = classifyLeadingLine(header.subarray(0, end));
      fieldsEnded = startsWith === 'text';
    }
    offset = end + 2;
  }
  if (startsWith === 'text' || !hasKnownName)
    return { fields, receivedLines, hasMessageId: false, hasDate: false, hasFrom: false, startsWith: 'text' };
  return { fields, receivedLines, hasMessageId, hasDate, hasFrom, startsWith };
}

/** For a first line that is not a field. */
const classifyLeadingLine = (line: Buffer): HeaderSummary['startsWith'] =>
  isMboxSeparator(line) ? 'mailbox-line' : 'text';

function findLineEnd(header: Buffer, start: number): number {
  const found = header.indexOf(CRLF, start);
  return found === -1 ? header.length : found;
}

const isWhiteSpace = (byte: number | undefined): boolean => byte === 0x20 || byte === 0x09;

const NAME_CHARS_MAX = 100; // No real field name is longer.

/** In lower case; undefined if the line does not start a field. */
function readFieldName(header: Buffer, start: number, end: number): string | undefined {
  const text = header.toString('latin1', start, Math.min(end, start + NAME_CHARS_MAX));
  return FIELD.exec(text)?.[1]?.toLowerCase();
}

export interface GeneratedFields {
  /** To be prepended to the message. */
  readonly bytes: Buffer;
  /** The generated Message-ID; null if none was added. */
  readonly messageIdMade: string | null;
}

export function buildTraceFields(
  facts: HeaderSummary,
  hostname: string,
  spoolId: string,
  envelope: Pick<Envelope, 'smtpUtf8' | 'sender'>,
  session: SessionInfo,
): GeneratedFields {
  const date = formatHeaderDate(session.receivedAtMs);
  const isExternal = session.zone === 'outside' || session.cloud?.by === 'stranger';
  const messageIdMade = facts.hasMessageId || isExternal ? null : `<${spoolId}@${hostname}>`;
  const tls = session.tls ? `\r\n\t(version=${session.tls.protocol} cipher=${session.tls.cipher})` : '';
  // Also for external mail that a cloud mailbox forwards.
  const outsideMark = isExternal ? `\r\n\t${FROM_OUTSIDE}` : '';
  const peerName = session.peerName === undefined ? '' : `${session.peerName} `;
  const lines = [
    // RFC 5321 §4.4. No `for` clause, which would reveal a Bcc recipient.
    `Received: from ${heloName(session.helo)} (${peerName}${addressLiteral(session.peerAddress)})`,
    `\tby ${hostname} with ${protocolName(session, envelope.smtpUtf8)} id ${spoolId}${tls}${outsideMark};`,
    `\t${date}`,
    ...(messageIdMade ? [`Message-ID: ${messageIdMade}`] : []),
    ...(facts.hasDate || isExternal ? [] : [`Date: ${date}`]),
    ...(facts.hasFrom || isExternal || envelope.sender === null ? [] : [`From: <${envelope.sender}>`]),
    ...(facts.startsWith === 'text' ? [''] : []),
  ];
  const mailboxLine = facts.startsWith === 'mailbox-line' ? 'X-Mailbox-Line: ' : '';
  return { bytes: Buffer.from(`${lines.join('\r\n')}\r\n${mailboxLine}`), messageIdMade };
}

/** RFC 3848; with SMTPUTF8 RFC 6531 §4.3. */
function protocolName(session: SessionInfo, smtpUtf8: boolean): string {
  const authSuffix = session.provenBy === 'password' ? 'A' : '';
  if (smtpUtf8) return session.tls ? `UTF8SMTPS${authSuffix}` : 'UTF8SMTP';
  if (!session.esmtp) return 'SMTP';
  return session.tls ? `ESMTPS${authSuffix}` : 'ESMTP';
}

/** Only a plausible host name or address literal is copied into the field. */
function heloName(helo: string): string {
  return /^(?:[A-Za-z0-9](?:[A-Za-z0-9_.-]{0,253})|\[[A-Za-z0-9.:]{2,60}\])$/.test(helo) ? helo : 'unknown';
}

function addressLiteral(address: string): string {
  return isIPv6(address) ? `[IPv6:${address}]` : `[${address}]`;
}
