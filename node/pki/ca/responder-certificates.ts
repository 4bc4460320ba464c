/**
 * This gateway's OCSP responder certificates: one from each of our CAs, all for the same key, because a responder must
 * be certified directly by the certificate's issuer (RFC 6960 §4.2.2.2).
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { issueResponderCertificate } from '#node/formats/crypto/x509/issue-responder-certificate.ts';
import { authoritySigner, readAuthority } from './own-authority.ts';
import {
  type RequestedCertificate,
  type RequestPorts,
  startCertificateIssuer,
} from './process-certificates.ts';

const VALIDITY_DAYS = 30;
const RENEW_BEFORE_MS = 15 * DAY_MS; // Covers the longest time that the log could stay read-only unnoticed.

/** Returns a function that stops the renewal. */
export function startResponderCertificates(options: RequestPorts & { readonly folder: string }): () => void {
  const { ports, models, node, folder, nowMs } = options;
  /** Excludes an offline root. */
  const activeAuthorities = () =>
    [...models.authorities.authorities()].filter(
      ({ facts, keyIsAway }) => facts.notAfter > nowMs() && !keyIsAway,
    );
  const responder: RequestedCertificate = {
    folder,
    renewBeforeMs: RENEW_BEFORE_MS,
    fits: (certificates) => certificates.length >= activeAuthorities().length,
    async issue(publicKey) {
      const certificates = [];
      for (const { facts } of activeAuthorities()) {
        const authority = await readAuthority(ports, facts.authorityId);
        if (!authority) continue;
        const { certificate: issuer } = authority;
        const commonName = `OCSP responder of ${node}`;
        const request = { issuer, commonName, publicKey, validityDays: VALIDITY_DAYS, atMs: nowMs() };
        const certificate = await issueResponderCertificate(request, authoritySigner(ports, authority));
        certificates.push({ certificate, authorityId: facts.authorityId });
      }
      return certificates.length === 0 ? null : { certificates, chain: [] };
    },
  };
  return startCertificateIssuer(options, [responder]);
}
