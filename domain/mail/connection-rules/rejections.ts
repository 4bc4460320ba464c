/**
 * What a client is told when the door refuses something (RFC 5321 §4.2, RFC 3463). Texts go to strangers: they name no rule.
 */
import type { DnsCheck } from './receive-limits.ts';

export interface Refusal {
  readonly code: number;
  readonly status: string;
  readonly text: string;
}

const refusal = (code: number, status: string, text: string): Refusal => ({ code, status, text });

export const DOOR_REFUSALS = {
  connection: refusal(554, '5.7.1', 'Access denied'),
  connectionLater: refusal(421, '4.7.1', 'Access denied for now, try again later'),
  tooManyConnections: refusal(421, '4.7.0', 'Too many connections, try again later'),
  tooManyMails: refusal(450, '4.7.0', 'Too many mails, try again later'),
  tooManyRecipients: refusal(450, '4.7.0', 'Too many recipients, try again later'),
  command: refusal(502, '5.5.1', 'Command not taken here'),
  parameter: refusal(555, '5.5.4', 'Parameter not recognized'),
  /** RFC 3207 §4 */
  tlsFirst: refusal(530, '5.7.0', 'Must issue a STARTTLS command first'),
  sender: refusal(550, '5.7.1', 'Sender not taken here'),
  recipient: refusal(550, '5.7.1', 'Recipient not taken here'),
  tooManyHops: refusal(554, '5.4.6', 'Too many hops'),
  forbiddenHop: refusal(554, '5.7.1', 'Mail came over a server that is not allowed'),
} as const satisfies Record<string, Refusal>;

/** The code for a final refusal: RFC 7372 §3.3 has the one for the client's name. */
const DNS_REFUSALS: Readonly<Record<DnsCheck, readonly [status: string, text: string]>> = {
  peerName: ['7.25', 'Your address has no name in DNS that leads back to it'],
  heloName: ['7.1', 'The name given with EHLO does not exist in DNS'],
  senderDomain: ['1.8', 'The domain of the sender cannot receive mail'],
  recipientDomain: ['1.2', 'The domain of the recipient cannot receive mail'],
};

export function dnsRefusal(check: DnsCheck, then: 'later' | 'refuse'): Refusal {
  const [status, text] = DNS_REFUSALS[check];
  return then === 'later' ? refusal(450, `4.${status}`, text) : refusal(550, `5.${status}`, text);
}
