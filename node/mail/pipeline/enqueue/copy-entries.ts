/** Builds the queue entries for one protected copy: its envelope, its route, its TLS binding and who may sign it. */

import type { Envelope } from '#domain/formats/smtp/envelope.ts';
import { isRedirectedByMailbox, wasForwarded } from '#domain/mail/author.ts';
import { findBrowserArrival } from '#domain/mail/late-bounce.ts';
import { encodeReportedFields } from '#domain/mail/reported-original.ts';
import type { AddressedMail, MailboxCopy, OutgoingMail } from '#domain/mail/stages.ts';
import { contentEncryption } from '#domain/policy/planning/plan.ts';
import { extractOnHoldParts } from '#node/cluster/shadow/protocol/progress.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { bindToTls, type QueueHeader } from '#node/storage/queue/queue-header.ts';
import { buildQueueHeader, deriveEntryId } from './build-queue-header.ts';
import { buildNoticeEntry } from './notice-entry.ts';
import { withReentry, withReportedAddress } from './queued-recipient.ts';
import { ignoresTlsPolicy, requiresVerifiedRoute } from './tls-policy.ts';

/** The returned function builds one entry, or one per server for a copy that goes to webmail. */
export function createEntryBuilder(
  message: AddressedMail,
  ports: PipelinePorts,
): (outgoing: OutgoingMail) => OutgoingCopy[] {
  const onHold = extractOnHoldParts(ports.progressEntries);
  return (outgoing) => {
    const header = buildCopyHeader(message, outgoing, onHold, ports);
    const entry: OutgoingCopy = {
      header,
      chunks: outgoing.chunks,
      untouched: outgoing.copy.untouched,
      writtenBy: findWriter(message),
      authResults: message.facts.zone === 'inside' ? undefined : (message.authResults ?? null),
    };
    return outgoing.mailbox ? buildMailboxEntries(entry, outgoing.mailbox, message, ports) : [entry];
  };
}

function buildCopyHeader(
  message: AddressedMail,
  outgoing: OutgoingMail,
  onHold: ReadonlySet<string>,
  ports: PipelinePorts,
): QueueHeader {
  const addresses = outgoing.recipients.map((recipient) => recipient.address);
  const { encrypt, tlsLevel, isPrecaution } = outgoing.copy.protection;
  const queueId = deriveEntryId(message, outgoing.index, addresses, tlsLevel);
  const envelope = buildEnvelope(message, outgoing, ports);
  const header: QueueHeader = {
    ...buildQueueHeader(message, queueId, envelope, outgoing.zone, outgoing.isExtraCopy ? 'copy' : 'mail'),
    ...describeExternalSender(message, outgoing, ports),
    route: outgoing.mailbox ? undefined : outgoing.copy.route,
    reportsOn: encrypt === 'pdf' && message.facts.senderIsOurs ? encodeReportedFields(message) : undefined,
    encryptedTo: outgoing.encryptedTo,
    unencryptedBytes: contentEncryption(encrypt) ? outgoing.version.octets.sizeBytes : undefined,
    proof: outgoing.proof && { ...outgoing.proof, id: queueId },
    ignoresTlsDemands: ignoresTlsPolicy(message, ports) || undefined,
    verifiesApprovedRoute: requiresVerifiedRoute(message, ports) || undefined,
    onHold: addresses.some((address) => onHold.has(address)) || undefined,
  };
  return tlsLevel ? bindToTls(header, tlsLevel, isPrecaution) : header;
}

/** `send` assumes that a copy for the outside is from one of our users, unless it is told otherwise. */
function describeExternalSender(
  { facts, header, entity, externalSender }: AddressedMail,
  outgoing: OutgoingMail,
  { settings }: PipelinePorts,
): Pick<QueueHeader, 'passedOnFrom' | 'browserAuthor'> {
  if (outgoing.zone !== 'outside' || header.portalCopy) return {};
  if (facts.zone === 'outside') return { passedOnFrom: 'outside' };
  if (!externalSender || !isRedirectedByMailbox(entity.header, header.envelope.sender)) return {};
  const arrival = findBrowserArrival(entity.header);
  const browserAuthor = arrival && {
    language: arrival.language,
    timeZone: resolveTimeZone(settings),
    sentAtMs: arrival.atMs ?? header.session.receivedAtMs,
  };
  return { passedOnFrom: 'inside', browserAuthor };
}

function buildEnvelope(message: AddressedMail, outgoing: OutgoingMail, ports: PipelinePorts): Envelope {
  const { envelope } = message.header;
  const [decidedFor] = outgoing.originalRecipients;
  return {
    ...envelope,
    recipients: outgoing.recipients.map((recipient) => ({
      ...withReentry(withReportedAddress(recipient, message, ports), message, decidedFor),
      // The sender is unaware of an extra copy, and a later server's DSN would reveal it (RFC 3461 §4.1).
      notify: outgoing.isExtraCopy ? ['NEVER'] : recipient.notify,
    })),
    body: outgoing.sevenBit ? '7BIT' : envelope.body,
    // A later server's bounce must not quote content that was decrypted here (RFC 3461 §4.3).
    dsn: message.facts.zone === 'outside' ? { ...envelope.dsn, ret: 'HDRS' } : envelope.dsn,
  };
}

/**
 * Makes one entry per webmail server, each followed by the notification to the mailbox owner, which is sent only once.
 * Only the first entry can bounce to the sender; a failure on another server alerts an administrator.
 */
function buildMailboxEntries(
  { header, chunks }: OutgoingCopy,
  { servers, delivery, headerBytes, notification }: MailboxCopy,
  message: AddressedMail,
  ports: PipelinePorts,
): OutgoingCopy[] {
  // Any address gets a mailbox, even a mistyped one, so the proof of delivery waits for the notification.
  const { proof, ...mailboxHeader } = header;
  const withProof = (copy: OutgoingCopy): OutgoingCopy =>
    proof
      ? { ...copy, header: { ...copy.header, proof: { ...proof, id: copy.header.queueId, mailbox: {} } } }
      : copy;
  // The notification has a fixed index, so that a gateway that rebuilds only some copies knows whether it was sent.
  const followedBy = notification
    ? [
        withProof(
          buildNoticeEntry(
            message,
            { ...notification, reportQuotesOriginal: true, replacesMessage: true },
            0,
            ports,
          ),
        ),
      ]
    : undefined;
  const ids = servers.map((server, i) => (i > 0 ? `${header.queueId}.${server}` : header.queueId));
  // `send` does the same when one server accepts the message, but it knows only its own deliveries.
  const expiresAtMs = (delivery as Delivery).item?.expiresAtMs;
  const isRedundant = ports.resumed && expiresAtMs && ids.some((id) => ports.progressEntries.has(id));
  return servers.map((server, i) => ({
    header: {
      ...mailboxHeader,
      queueId: ids[i]!,
      kind: isRedundant || i > 0 ? 'copy' : header.kind,
      expiresAtMs: isRedundant ? expiresAtMs : undefined,
      webmail: { server, delivery, headerBytes, beside: ids.filter((_, other) => other !== i) },
    },
    chunks,
    followedBy,
  }));
}

function findWriter(message: AddressedMail): OutgoingCopy['writtenBy'] {
  if (message.header.portalCopy) return 'gateway';
  return message.facts.zone === 'inside' ? findAuthorDomain(message) : undefined;
}

/**
 * The mail domain that may sign the message: the From domain, if one of our users wrote it. A forwarded external
 * message has no author here, whatever its From says (domain/mail/author.ts). Nor has the mail server's own delivery
 * report, but that would fail DMARC without a signature.
 */
function findAuthorDomain(message: AddressedMail): OutgoingCopy['writtenBy'] {
  const { header, from, facts, automatic, entity } = message;
  const { author } = facts;
  // A Sieve script rejects a message with a receipt.
  const isReport =
    header.envelope.sender === null && ['bounce', 'report', 'receipt'].includes(automatic?.kind ?? '');
  if (isReport && !author && !wasForwarded(entity.header)) return { serverOf: message.fromDomains ?? [] };
  if (!from || !author) return null;
  const domain = getDomain(from);
  return domain === getDomain(author) ? { domain } : null;
}

const getDomain = (address: string): string => address.slice(address.lastIndexOf('@') + 1).toLowerCase();
