/** Certificates for our own TLS servers. They always name this gateway's host name, whatever a server requests. */
import { X509Certificate as NodeCertificate } from 'node:crypto';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { isHostName, issueServerCertificate } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import { authoritySigner, issuerFor, issuerUrls } from './own-authority.ts';
import { type RequestPorts, startCertificateIssuer } from './process-certificates.ts';

const VALIDITY_DAYS = 90; // Renewal is automatic, and a short lifetime limits the use of a stolen key.
const RENEW_BEFORE_MS = 30 * DAY_MS; // Covers the longest time that a gateway could be down unnoticed.

export interface ServerCertificatesOptions extends RequestPorts {
  readonly hostname: string;
  readonly folders: readonly string[];
}

/** Returns a function that stops the renewal. */
export function startServerCertificates(options: ServerCertificatesOptions): () => void {
  const { ports, hostname, folders, log, nowMs } = options;
  if (!isHostName(hostname)) {
    log.warn({ hostname }, 'no STARTTLS certificate issued: invalid host name');
    return () => {};
  }
  const requested = folders.map((folder) => ({
    folder,
    renewBeforeMs: RENEW_BEFORE_MS,
    fits: ([certificate]: readonly { readonly der: Uint8Array }[]) =>
      certificate !== undefined && new NodeCertificate(certificate.der).checkHost(hostname) !== undefined,
    async issue(publicKey: Uint8Array) {
      const authority = await issuerFor(ports, 'servers');
      if (!authority) return null;
      const { certificate: issuer, facts } = authority;
      const request = { issuer, hostname, publicKey, validityDays: VALIDITY_DAYS, atMs: nowMs() };
      const certificate = await issueServerCertificate(
        { ...request, ...issuerUrls(authority) },
        authoritySigner(ports, authority),
      );
      return {
        certificates: [{ certificate, authorityId: facts.authorityId }],
        chain: issuer.isSelfIssued ? [] : [issuer],
      };
    },
  }));
  return startCertificateIssuer(options, requested);
}
