/** Authenticates data that leaves `protect` and, when it comes back, determines whether a proof of delivery is issued. */

import { createHmac } from 'node:crypto';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';

export type ProofSecretPort = Pick<PdfKeysPort, 'signInSecret'>;

/** The secret outlasts a rotation of the cluster key, because an unread message keeps its evidence for months. */
export async function computeProofMac(
  pdfKeys: ProofSecretPort,
  purpose: 'evidence' | 'message-id',
  content: Uint8Array | string,
): Promise<Buffer> {
  const secret = await pdfKeys.signInSecret({ purpose: 'proofs' });
  return createHmac('sha256', secret).update(`${purpose}\0`).update(content).digest();
}
