/** Records how a message was accepted, and requests the proofs of delivery that its sender asked for. */

import { hash } from 'node:crypto';
import type { DeliveryStatement, ServerAcceptance } from '#domain/mail/delivery-proof.ts';
import { proofMarker } from '#node/cluster/shadow/protocol/progress.ts';
import { getDomain } from '#node/mail/routing/mailer-table.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { ProofRequest } from '#node/storage/queue/proof-requests.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import type { Connection } from '../connections/connection.ts';
import { type Attempt, recipientAt } from './attempt.ts';
import type { FollowUpPorts } from './follow-up.ts';

export interface ProofPorts extends Pick<FollowUpPorts, 'progress' | 'now' | 'log'> {
  /** Durable once it resolves, with the sealed request. Rejects with a file system error. */
  readonly storeProofRequest: (id: string, request: ProofRequest) => Promise<string>;
}

/** `accepted` are the indices that `results` belong to. Never rejects: a missing proof must not repeat the delivery. */
export async function requestProofs(
  { storeProofRequest, progress, now, log }: ProofPorts,
  attempt: Attempt,
  accepted: readonly number[],
  results: readonly DeliveryResult[],
  connection: Connection,
): Promise<void> {
  const { proof, queueId, envelope } = attempt.header;
  if (!proof) return;
  const requested = new Set(proof.recipients);
  const at = new Date(now()).toISOString();
  const deliveries = accepted.flatMap((index, i) => {
    const { address: recipient } = recipientAt(attempt, index);
    if (!requested.has(recipient)) return [];
    const { text, handedOver = null } = results[i]!;
    const acceptance = describeAcceptance(connection, recipient, text, at);
    const delivery = proof.mailbox
      ? describeNotification(acceptance, proof.mailbox.storedAtMs)
      : ({ kind: 'server', ...acceptance } as const);
    return [{ recipient, delivery, handedOver }];
  });
  if (deliveries.length === 0) return;
  const recipients = envelope.recipients.map(({ address }) => address);
  const id = `${proof.id}.p${hash('sha256', accepted.join()).slice(0, 12)}`;
  try {
    const sealed = await storeProofRequest(id, { evidence: proof.evidence, recipients, deliveries });
    // A gateway that takes the message over then issues the proof, without delivering the message again.
    const markers = [proofMarker(id, sealed)];
    progress.notify({ type: 'reported', spoolId: toSpoolId(id), queueId: id, markers });
  } catch (error) {
    log.error({ queueId, error: (error as Error).message }, 'cannot request a proof of delivery');
  }
}

function describeNotification(
  notification: ServerAcceptance,
  storedAtMs: number | undefined,
): DeliveryStatement['delivery'] {
  const storedAt = storedAtMs === undefined ? null : new Date(storedAtMs).toISOString();
  return { kind: 'webmail', storedAt, firstOpenedAt: null, notification };
}

function describeAcceptance(
  { server, tls, proof: authentication }: Connection,
  recipient: string,
  reply: string,
  acceptedAt: string,
): ServerAcceptance {
  const [version = '', cipher = ''] = tls?.split(' ') ?? [];
  return {
    name: server.name,
    address: server.address,
    role: server.mxDomain === getDomain(recipient) ? 'mx' : 'relay',
    reply,
    acceptedAt,
    tls: tls === null ? null : { version, cipher, verification: authentication ?? 'none' },
  };
}
