/** Builds a message as `receive` would have spooled it. */

import { HEADER_BYTES_MAX } from '#domain/formats/mime/header.ts';
import { joinOctets, type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import type { SessionInfo, SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { ReceivedMessage } from '#domain/mail/stages.ts';
import { HeaderEndFinder, readHeader } from '#node/mail/receive/header-summary.ts';
import { buildTraceFields } from '#node/mail/receive/trace-fields.ts';
import { composeMessage } from './compose-message.ts';
import type { DryRunArrival, DryRunMail } from './described-mail.ts';

const SPOOL_ID = 'dry-run';

/** The bytes as a mail client would send them, and the envelope. */
export interface RawMessage {
  readonly octets: Octets;
  /** Null for the null sender. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
}

export const composedInput = (mail: DryRunMail, hostname: string): RawMessage => ({
  octets: composeMessage(mail, hostname),
  sender: mail.sender === '' ? null : mail.sender,
  recipients: mail.recipients,
});

/** Prepends the header fields that `receive` adds. */
export function toSpooledMail(
  { octets: bytes, sender, recipients }: RawMessage,
  arrival: DryRunArrival,
  hostname: string,
  receivedAtMs: number,
): ReceivedMessage {
  const session = buildSession(arrival, receivedAtMs);
  const envelope: SpoolHeader['envelope'] = {
    sender,
    recipients: recipients.map((address) => ({ address })),
    body: '8BITMIME',
    smtpUtf8: false,
    requireTls: false,
    dsn: {},
  };
  const head = Buffer.from(bytes.slice(0, Math.min(bytes.sizeBytes, HEADER_BYTES_MAX)));
  const end = new HeaderEndFinder().find(head);
  const facts = readHeader(end === -1 ? head : head.subarray(0, end));
  const addedFields = buildTraceFields(facts, hostname, SPOOL_ID, envelope, session);
  const message = joinOctets([toOctets(addedFields.bytes), bytes]);
  const { messageIdMade } = addedFields;
  return {
    header: { v: 1, spoolId: SPOOL_ID, envelope, session, sizeBytes: message.sizeBytes, messageIdMade },
    octets: message,
  };
}

function buildSession({ zone, listener, tls, device }: DryRunArrival, receivedAtMs: number): SessionInfo {
  return {
    sessionId: SPOOL_ID,
    listener,
    zone,
    peerAddress: '127.0.0.1',
    peerPort: 0,
    localPort: 0,
    helo: 'localhost',
    esmtp: true,
    tls: tls ? { protocol: 'TLSv1.3', cipher: 'TLS_AES_256_GCM_SHA384' } : null,
    authenticatedAs: device ?? null,
    provenBy: device ? 'password' : undefined,
    receivedAtMs,
  };
}
