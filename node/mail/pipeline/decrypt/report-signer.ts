/**
 * Reports a signer's capabilities and encryption certificate to the main thread. An identical announcement is
 * suppressed for a few minutes and then repeated, in case it could not be recorded.
 */

import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { SignerReport } from '#node/formats/crypto/cms/verify-signer.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { allowsMailUsage, bindsAddress, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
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

/**
 * Picks the certificate to encrypt replies to from those in a signed message (RFC 8551 §2.5.3.1). Trust is not checked
 * here.
 *
 * The preference is the one that the signer names, then the signer's own, then another with the same subject, then one
 * from the same CA: some clients do not name a separate encryption certificate, and some CAs put the purpose or a serial
 * number into the subject. No other qualifies, because the signature does not cover `includedCertificates` (DER).
 */
export function pickReplyCertificate(
  signer: Pick<SignerReport, 'certificate' | 'encryptionCertificate'>,
  includedCertificates: readonly Uint8Array[],
  address: string,
): SignerAnnouncement['replyCertificate'] {
  const { certificate: signingCertificate, encryptionCertificate: preferredCertificate } = signer;
  if (signingCertificate === null) return null;
  const isSuitable = (certificate: X509Certificate): boolean =>
    !isCa(certificate) && allowsMailUsage(certificate, 'encrypt') && bindsAddress(certificate, address);
  const chosen = [preferredCertificate, signingCertificate].find(
    (candidate) => candidate !== null && isSuitable(candidate),
  );
  const findWithSame = (name: 'subject' | 'issuer'): X509Certificate | null =>
    includedCertificates
      .flatMap(tryParse)
      .filter((candidate) => candidate[name].key === signingCertificate[name].key && isSuitable(candidate))
      .reduce<X509Certificate | null>((a, b) => (a !== null && a.notAfterMs >= b.notAfterMs ? a : b), null);
  const match = chosen ?? findWithSame('subject') ?? findWithSame('issuer');
  return match ? { certificate: match.der, others: includedCertificates } : null;
}

function tryParse(der: Uint8Array): X509Certificate[] {
  try {
    return [readCertificateCached(der)];
  } catch (error) {
    if (error instanceof X509Error) return [];
    throw error;
  }
}
