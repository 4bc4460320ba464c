/**
 * Remembers issuers that publish no revocation status, as many company CAs do not. The result from `validate` for one
 * certificate without revocation URLs applies to all of that issuer's, so it is requested once per issuer instead of
 * once per external user.
 */
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import type { CertificatePath } from '#node/formats/crypto/x509/path-builder.ts';
import type { CertificateStatus, ValidatePort } from '#node/pki/revocation/port.ts';

/** An administrator may add the issuer's CRL to the local folder at any time. */
const CACHE_TTL_MS = 60_000;

type PathStatusQuery = (path: CertificatePath) => Promise<readonly CertificateStatus[]>;

export interface NoStatusCache {
  /** Calls `query` unless every status on the path is cached. */
  getStatuses(path: CertificatePath, query: PathStatusQuery): ReturnType<ValidatePort['getPathStatuses']>;
  clear(): void;
}

export function createNoStatusCache(nowMs: () => number): NoStatusCache {
  /** Keyed by the issuer's fingerprint. */
  const cache = new Map<string, { readonly status: CertificateStatus; readonly untilMs: number }>();

  function cachedStatus(certificate: X509Certificate, issuer: X509Certificate): CertificateStatus | null {
    const result = cache.get(issuer.sha256);
    return result && result.untilMs > nowMs() && hasNoRevocationUrls(certificate) ? result.status : null;
  }

  return {
    async getStatuses(path, query) {
      const issued = path.slice(0, -1).map((certificate, i) => ({ certificate, issuer: path[i + 1]! }));
      const cached = issued.flatMap(({ certificate, issuer }) => cachedStatus(certificate, issuer) ?? []);
      if (cached.length === issued.length) return cached;
      const statuses = await query(path);
      for (const [i, { issuer }] of issued.entries()) {
        const status = statuses[i];
        if (status?.kind === 'unknown' && status.isIssuerWide)
          cache.set(issuer.sha256, { status, untilMs: nowMs() + CACHE_TTL_MS });
      }
      return statuses;
    },
    clear: () => cache.clear(),
  };
}

const hasNoRevocationUrls = ({ extensions }: X509Certificate): boolean =>
  extensions.crlUrls.length + extensions.deltaUrls.length + extensions.ocspUrls.length === 0;
