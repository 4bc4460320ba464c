/**
 * The evidence for a proof of delivery, while `send` or a webmail server keeps it. Both can seal data to the gateways, so it
 * has a MAC: neither can have a message certified that the pipeline has not seen.
 */

import { timingSafeEqual } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { ProofEvidence } from '#domain/mail/proof-evidence.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { sealToPublicKey } from '#node/storage/spool/sealed-box.ts';
import { computeProofMac, type ProofSecretPort } from './proof-mac.ts';

const MAC_BYTES = 32;

/** Compressed, because a webmail server stores only 3 KB for a message. `publicKey` is the gateways' raw X25519 key. */
export async function sealEvidence(
  pdfKeys: ProofSecretPort,
  evidence: ProofEvidence,
  publicKey: Uint8Array,
): Promise<string> {
  const content = deflateRawSync(JSON.stringify(evidence));
  const authenticated = Buffer.concat([await computeProofMac(pdfKeys, 'evidence', content), content]);
  return sealToPublicKey(publicKey, authenticated).toString('base64url');
}

/** Returns null if the pipeline did not write it. Rejects with the errors of `keys`. */
export async function openEvidence(
  { keys, pdfKeys }: { readonly keys: Pick<KeysPort, 'openSealedKey'>; readonly pdfKeys: ProofSecretPort },
  sealed: string,
): Promise<ProofEvidence | null> {
  const opened = await keys.openSealedKey({ box: Buffer.from(sealed, 'base64url') });
  const content = opened.subarray(MAC_BYTES);
  if (content.length === 0) return null;
  if (!timingSafeEqual(opened.subarray(0, MAC_BYTES), await computeProofMac(pdfKeys, 'evidence', content)))
    return null;
  return JSON.parse(inflateRawSync(content).toString('utf8')) as ProofEvidence;
}
