/**
 * Builds the fields that `receive` prepends. Pure.
 *
 * Received is always added. A missing Message-ID, Date or From is added only to internal mail, because large providers
 * require them. External mail is not completed (RFC 5321 §6.4), and its DKIM signature may cover their absence.
 *
 * The message itself is not modified. One without a header gets an empty line, so that its text remains the body. An
 * mbox From line becomes a field, as in Postfix.
 */

import { isIPv6 } from 'node:net';
import { formatHeaderDate } from '#domain/formats/mime/header.ts';
import type { Envelope, SessionInfo } from '#domain/formats/smtp/envelope.ts';
import { FROM_OUTSIDE } from '#domain/mail/author.ts';
import type { HeaderSummary } from './header-summary.ts';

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
