/** Asks a mail server whether it accepts a recipient, without sending a message. */

import type { ProbeSession } from '#node/mail/smtp-client/probe-session.ts';

/** The mail server's verdict on a recipient. */
export type VerificationResult = 'accepted' | 'rejected' | 'unsure';

const ENHANCED_STATUS = /^5\d\d[ -]5\.(\d{1,3})\.(\d{1,3})\b/;

/**
 * A rejection without an enhanced code, as from Exim, may apply to the null sender or to this gateway as a whole (`550
 * relay not permitted`). It therefore counts only if the address is also rejected for a real sender and postmaster is
 * accepted (RFC 5321 §4.5.1).
 */
export async function probeRecipient(
  session: ProbeSession,
  address: string,
  hostname: string,
): Promise<VerificationResult> {
  const [firstReply = ''] = await tryEnvelope(session, '', [address]);
  if (classifyProbeReply(firstReply) !== 'rejected' || ENHANCED_STATUS.test(firstReply))
    return classifyProbeReply(firstReply);
  const recipients = [address, `postmaster${address.slice(address.lastIndexOf('@'))}`];
  const [retryReply = '', controlReply = ''] = await tryEnvelope(
    session,
    `postmaster@${hostname}`,
    recipients,
  );
  return controlReply.startsWith('2') ? classifyProbeReply(retryReply) : 'unsure';
}

/** The reply for each recipient; empty if the sender is rejected. */
async function tryEnvelope(
  session: ProbeSession,
  sender: string,
  recipients: readonly string[],
): Promise<string[]> {
  const utf8 = recipients.some((address) => /[^\x00-\x7f]/.test(address)) ? ' SMTPUTF8' : '';
  const replies: string[] = [];
  if ((await session.sendCommand(`MAIL FROM:<${sender}>${utf8}`)).startsWith('2')) {
    for (const address of recipients) replies.push(await session.sendCommand(`RCPT TO:<${address}>`));
  }
  const reset = await session.sendCommand('RSET');
  // An unexpected reply means that replies and commands are out of step, so none can be trusted.
  if (!/^(?:2|421)/.test(reset)) throw new Error(`unexpected reply to RSET: ${reset}`);
  return replies;
}

/** Only a reply about the address counts as a rejection (RFC 5321 §4.2.3; enhanced codes: RFC 3463 §3.2, §3.3). */
export function classifyProbeReply(reply: string): VerificationResult {
  if (reply.startsWith('25')) return 'accepted';
  // Exchange Online's reply for an address that is not in the directory (Directory-Based Edge Blocking).
  if (/^550[ -]5\.4\.1 .*Recipient address rejected/i.test(reply)) return 'rejected';
  const [, subject, detail = ''] = ENHANCED_STATUS.exec(reply) ?? [];
  if (subject === undefined) return /^55[013]/.test(reply) ? 'rejected' : 'unsure';
  // 5.1.7 and 5.1.8 concern the sender's address. 5.2.1 is a disabled mailbox.
  const isAddress = subject === '1' ? !['7', '8'].includes(detail) : subject === '2' && detail === '1';
  return isAddress ? 'rejected' : 'unsure';
}
