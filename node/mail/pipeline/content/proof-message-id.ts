/**
 * The Message-ID of an email with proofs of delivery. It identifies a mailbox's automatic forward of that email, which must not
 * cause another proof.
 *
 * Outsiders choose the IDs that our users' replies refer to. So the ID is authenticated, and expires in case an outsider has seen it.
 */

import { timingSafeEqual } from 'node:crypto';
import { firstValue, type Header } from '#domain/formats/mime/header.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { computeProofMac, type ProofSecretPort } from './proof-mac.ts';

const MAC_BYTES = 12;
const LIFETIME_MS = DAY_MS;
const ID_FIELDS = ['message-id', 'in-reply-to', 'references'];
/** The time of issue in seconds, a unique part, and the MAC of both. */
const PROOF_ID = /^<sealgate-proof\.((\d{1,12})\.[0-9a-f]{1,32})\.([0-9a-f]{24})@/;

const authenticate = async (pdfKeys: ProofSecretPort, payload: string): Promise<Buffer> =>
  (await computeProofMac(pdfKeys, 'message-id', payload)).subarray(0, MAC_BYTES);

/** `uniquePart` has up to 32 hex digits. */
export async function buildProofMessageId(
  pdfKeys: ProofSecretPort,
  uniquePart: string,
  hostname: string,
  nowMs: number,
): Promise<string> {
  const payload = `${Math.floor(nowMs / 1000)}.${uniquePart}`;
  return `<sealgate-proof.${payload}.${(await authenticate(pdfKeys, payload)).toString('hex')}@${hostname}>`;
}

/** Only the message itself and its parent count, and not the rest of its thread (RFC 5322 §3.6.4). */
export async function refersToProof(
  pdfKeys: ProofSecretPort,
  header: Header,
  receivedAtMs: number,
): Promise<boolean> {
  for (const name of ID_FIELDS) {
    const ids = firstValue(header, name) ?? '';
    const [, payload, seconds, mac] = PROOF_ID.exec(ids.slice(ids.lastIndexOf('<'))) ?? [];
    if (!payload || !mac || receivedAtMs - Number(seconds) * 1000 > LIFETIME_MS) continue;
    if (timingSafeEqual(Buffer.from(mac, 'hex'), await authenticate(pdfKeys, payload))) return true;
  }
  return false;
}
