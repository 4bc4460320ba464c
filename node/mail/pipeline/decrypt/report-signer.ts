/**
 * Reports a signer's capabilities and encryption certificate to the main thread. An identical announcement is
 * suppressed for a few minutes and then repeated, in case it could not be recorded.
 */

import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { SignerAnnouncement } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';

const CACHE_TTL_MS = 5 * MINUTE_MS; // A deleted external user is learned again within five minutes.
const CACHE_ENTRIES_MAX = 1000; // Frequent senders, per thread.

/** The last announcement for each address. */
const lastAnnounced = new LRUCache<string, string>({ max: CACHE_ENTRIES_MAX, ttl: CACHE_TTL_MS });

export async function announceSigner(callMain: CallMain, announcement: SignerAnnouncement): Promise<void> {
  const { address } = announcement;
  const summary = summariseAnnouncement(announcement);
  if (lastAnnounced.get(address) === summary) return;
  lastAnnounced.set(address, summary);
  await callMain('announceSigner', announcement);
}

function summariseAnnouncement({
  capabilities,
  certificate,
  replyCertificate,
  untrustedSigner,
}: SignerAnnouncement): string {
  const toHex = (parameters: Uint8Array | null): string =>
    parameters === null ? '' : Buffer.from(parameters).toString('hex');
  const algorithms = capabilities?.map(({ oid, parameters }) => `${oid}=${toHex(parameters)}`) ?? [];
  const replyCertificateHash = replyCertificate
    ? hash('sha256', replyCertificate.certificate)
    : 'no certificate';
  const trust = untrustedSigner ? `untrusted ${replyCertificate?.others.length}` : '';
  return `${certificate} ${replyCertificateHash} ${algorithms} ${trust}`;
}
