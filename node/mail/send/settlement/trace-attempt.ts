/** Writes what happened to the recipients of an attempt to the message trace. */

import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import { type Attempt, addressesAt } from '../attempts/attempt.ts';
import type { Connection } from '../connections/connection.ts';
import type { SendTrace, SendTraceRecord } from '../queue/send-trace.ts';

export interface TracePorts {
  readonly trace: SendTrace;
  readonly now: () => number;
}

interface TraceDetails {
  readonly connection?: Connection | null;
  readonly prefix?: string;
  readonly operator?: Pick<SendTraceRecord, 'by' | 'reason'>;
}

export function trace(
  ports: TracePorts,
  attempt: Attempt,
  event: SendTraceRecord['event'],
  recipients: readonly string[],
  reply: string,
  via: Partial<Pick<Connection, 'nextHop' | 'tls' | 'proof' | 'evidence'>> | null,
  operator: Pick<SendTraceRecord, 'by' | 'reason'> = {},
): void {
  if (recipients.length === 0) return;
  ports.trace({
    atMs: ports.now(),
    event,
    spoolId: attempt.header.spoolId,
    queueId: attempt.queueId,
    traceId: attempt.header.traceId,
    recipients,
    nextHop: via?.nextHop ?? '',
    reply,
    tls: via?.tls ?? null,
    ...(via?.proof && { proof: via.proof }),
    ...(via?.evidence && { evidence: via.evidence }),
    attempts: attempt.attempts,
    ...operator,
  });
}

/** Writes one record per server and reply, so that each recipient is shown with its own. */
export function traceResults(
  ports: TracePorts,
  attempt: Attempt,
  event: SendTraceRecord['event'],
  indices: readonly number[],
  results: readonly DeliveryResult[],
  { connection = null, prefix = '', operator = {} }: TraceDetails = {},
): void {
  const groups = Map.groupBy(indices, (_, i) => `${results[i]?.nextHop ?? ''}\n${results[i]?.text}`);
  for (const [key, group] of groups) {
    const [nextHop = '', text] = key.split('\n');
    trace(
      ports,
      attempt,
      event,
      addressesAt(attempt, group),
      prefix + text,
      connection ?? { nextHop },
      operator,
    );
  }
}
