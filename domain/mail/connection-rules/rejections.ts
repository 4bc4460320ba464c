/** The SMTP replies of the connection policy (RFC 5321 §4.2, RFC 3463). Untrusted clients see them, so they never name a rule. */
import type { DnsCheck } from './receive-limits.ts';

export interface Rejection {
  readonly code: number;
  readonly status: string;
  readonly text: string;
}

const rejection = (code: number, status: string, text: string): Rejection => ({ code, status, text });

export const POLICY_REJECTIONS = {
  connection: rejection(554, '5.7.1', 'Access denied'),
  connectionDeferred: rejection(421, '4.7.1', 'Access temporarily denied, try again later'),
  tooManyConnections: rejection(421, '4.7.0', 'Too many connections, try again later'),
  tooManyMessages: rejection(450, '4.7.0', 'Too many messages, try again later'),
  tooManyRecipients: rejection(450, '4.7.0', 'Too many recipients, try again later'),
  command: rejection(502, '5.5.1', 'Command not allowed'),
  parameter: rejection(555, '5.5.4', 'Parameter not recognized'),
  /** RFC 3207 §4 */
  tlsRequired: rejection(530, '5.7.0', 'Must issue a STARTTLS command first'),
  sender: rejection(550, '5.7.1', 'Sender address rejected'),
  recipient: rejection(550, '5.7.1', 'Recipient address rejected'),
  tooManyHops: rejection(554, '5.4.6', 'Too many hops'),
  forbiddenHop: rejection(554, '5.7.1', 'Message was relayed by a blocked server'),
} as const satisfies Record<string, Rejection>;

/** Enhanced status codes without their class digit. The one for reverse DNS is from RFC 7372 §3.3. */
const DNS_REJECTIONS: Readonly<Record<DnsCheck, readonly [status: string, text: string]>> = {
  peerName: ['7.25', 'Client address has no valid reverse DNS name'],
  heloName: ['7.1', 'EHLO name not found in DNS'],
  senderDomain: ['1.8', 'Sender domain cannot receive mail'],
  recipientDomain: ['1.2', 'Recipient domain cannot receive mail'],
};

export function dnsRejection(check: DnsCheck, action: 'later' | 'refuse'): Rejection {
  const [status, text] = DNS_REJECTIONS[check];
  return action === 'later' ? rejection(450, `4.${status}`, text) : rejection(550, `5.${status}`, text);
}
