/** Requests the second proof of delivery, which states when a message was first opened in webmail. */

import { hash } from 'node:crypto';
import type { DeliveryStatement } from '#domain/mail/delivery-proof.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { parseItemSpoolId } from '#node/partners/webmail/protocol/delivery.ts';
import type { MessageMetadata } from '#node/partners/webmail/protocol/message-metadata.ts';
import type { Note } from '#node/partners/webmail/protocol/notes.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { sealProofRequest, storeProofRequest } from '#node/storage/queue/proof-requests.ts';
import { recordOpening, type SenderPorts } from './notify-sender.ts';

export interface OpeningPorts extends SenderPorts {
  readonly layout: Pick<Layout, 'queueReports' | 'spoolPublicKey'>;
}

/** Only the opening that is recorded first gets a proof, whichever server reports it. The two online copies of a PDF count as one. */
export async function requestOpeningProof(
  ports: OpeningPorts,
  note: Extract<Note, { readonly note: 'read' }>,
  metadata: MessageMetadata,
  account: WebmailAccount | null,
): Promise<void> {
  const { evidence, pdf } = metadata;
  const recipient = pdf?.recipient ?? account?.address;
  if (evidence === undefined || recipient === undefined) return;
  const item = pdf?.item ?? note.item;
  if (!(await recordOpening(ports, { ...note, item, about: metadata }))) return;
  const delivery: DeliveryStatement['delivery'] = {
    kind: 'webmail',
    storedAt: null,
    firstOpenedAt: new Date(note.atMs).toISOString(),
    signInMethods: note.signIn?.length ? note.signIn : undefined,
  };
  const request = {
    evidence,
    recipients: [],
    deliveries: [{ recipient, delivery, handedOver: null }],
    spoolId: parseItemSpoolId(item) ?? undefined,
  };
  // The id does not contain the message's spool id, because the cluster already treats that message as finished.
  const id = `${ports.node}.0.proof-${hash('sha256', item).slice(0, 32)}`;
  await storeProofRequest(ports.layout, id, sealProofRequest(ports.layout, request));
}
