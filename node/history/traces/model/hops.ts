/** The connections over which a message travelled, each with its TLS. Pure. */

import { isDelayNoticeId } from '#node/storage/queue/queue-header.ts';
import { noticeRecords } from './recipient-notices.ts';
import type { MessageRecords, SendRecord } from './trace-records.ts';

export interface Hop {
  /** `in`: to the gateway. `out`: from the gateway to the next server. */
  readonly direction: 'in' | 'out';
  readonly atMs: number;
  readonly host: string;
  readonly recipients: readonly string[];
  /** Null if the connection was not encrypted. */
  readonly tls: { readonly protocol: string; readonly cipher: string } | null;
  /** How the gateway verified the next server's certificate. Null if it did not, and for an incoming connection. */
  readonly verifiedBy: 'dane' | 'mta-sts' | 'certificate' | 'fingerprint' | null;
}

const VERIFICATION_METHODS = ['dane', 'mta-sts', 'certificate'] as const;

function parseTls(text: string | null): Hop['tls'] {
  if (!text) return null;
  const [protocol = '', ...cipher] = text.split(' ');
  return { protocol, cipher: cipher.join(' ') };
}

/** Lists only completed transfers of the message itself. The record of a deferral does not say whether TLS was used. */
export function buildHops(records: MessageRecords): Hop[] {
  if (records.notice?.result) return [];
  return [...listIncomingHops(records), ...listOutgoingHops(records)];
}

function listIncomingHops({ received, decided }: MessageRecords): Hop[] {
  // A message written in webmail or the reply portal did not arrive by SMTP.
  if (!received || decided?.verdict.writtenIn) return [];
  const { atMs, helo, peer, recipients, tls } = received;
  const host = `${helo}[${peer}]`;
  return [{ direction: 'in', atMs, host, recipients, tls: parseTls(tls), verifiedBy: null }];
}

function listOutgoingHops({ decided, notice, sent }: MessageRecords): Hop[] {
  const copies = decided?.recipients.flatMap((recipient) => recipient.copies) ?? [];
  const protections = new Map(copies.map(({ queueId, protection }) => [queueId, protection]));
  const verificationMethod = ({ queueId, proof: recordedMethod, tls }: SendRecord): Hop['verifiedBy'] => {
    if (!tls) return null;
    if (protections.get(queueId) === 'webmail') return 'fingerprint'; // A webmail server's certificate is always pinned.
    return VERIFICATION_METHODS.find((method) => method === recordedMethod) ?? null;
  };
  const isMessageCopy = (queueId: string): boolean =>
    decided ? protections.has(queueId) : !isDelayNoticeId(queueId);
  const sendRecords = notice ? noticeRecords({ notice, sent }) : sent;
  const deliveries = sendRecords.filter(
    ({ event, queueId }) => event === 'delivered' && isMessageCopy(queueId),
  );
  return deliveries.map((record) => ({
    direction: 'out',
    atMs: record.atMs,
    host: record.nextHop,
    recipients: record.recipients,
    tls: parseTls(record.tls),
    verifiedBy: verificationMethod(record),
  }));
}
