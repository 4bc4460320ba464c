/**
 * Processes the certificates that an external CA returned for our CSR: finds the matching one and its chain.
 */

import type { NewEvent } from '#consensus/event-log.ts';
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { type CommandMeta, toNewEvent } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

/** `request` is PKCS#10 DER, which contains the SubjectPublicKeyInfo verbatim. */
export const matchesCsr = (request: Base64Url, { spki }: X509Certificate): boolean =>
  Buffer.from(request, 'base64url').includes(Buffer.from(spki));

/** The issuers up to a root, as far as `candidates` contains them. */
export function buildIssuerChain(
  leaf: X509Certificate,
  candidates: readonly X509Certificate[],
): X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let last = leaf; !last.isSelfIssued && chain.length < candidates.length;) {
    const issuer = candidates.find((item) => item.subject.key === last.issuer.key && last.isSignedBy(item));
    if (!issuer) break;
    chain.push(issuer);
    last = issuer;
  }
  return chain;
}

/**
 * An import event for each certificate that the log does not have yet. `keyId` is the leaf's key. `firstIndex` is the number
 * of events that precede them in the same append.
 */
export async function buildImportEvents(
  ledger: Pick<LedgerPort, 'readStream'>,
  { leaf, issuers, keyId }: { leaf: X509Certificate; issuers: readonly X509Certificate[]; keyId: string },
  meta: CommandMeta,
  firstIndex: number,
): Promise<NewEvent[]> {
  const newEvents: NewEvent[] = [];
  for (const certificate of [leaf, ...issuers]) {
    const stream = certificateStream(certificate.sha256);
    if ((await ledger.readStream(stream)).length > 0) continue;
    const facts = toCertificateDetails(certificate, certificate === leaf ? keyId : null);
    // The operator who chose the CA vouches for what it issues.
    const imported = { type: 'CertificateImported', origin: 'operator', ...facts, at: meta.atMs } as const;
    newEvents.push(toNewEvent(certificateDecider, stream, imported, meta, firstIndex + newEvents.length));
  }
  return newEvents;
}
