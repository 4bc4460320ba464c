/**
 * The OCSP responder's identity: its own key, and a certificate for it from each of our CAs
 * (node/pki/ca/process-certificates.ts). They are requested on the first OCSP query, which most gateways never get.
 */
import { createPrivateKey } from 'node:crypto';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import type { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import type { OcspSigner } from '#node/formats/crypto/x509/ocsp-response-writer.ts';
import { parsePemCertificates, watchCertificate } from '#node/pki/tls/certificate-folder.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

const FIRST_WAIT_MS = 5_000; // `protect` polls for requests every second.

export interface ResponderIdentity {
  /** The signer certified by this CA or, failing that, by any of ours, which the client must then trust. */
  getSigner(issuer: X509Certificate): Promise<OcspSigner | null>;
  stop(): void;
}

/** `knownCas` supplies the issuers of the responder certificates. */
export function createResponderIdentity(
  folder: string,
  knownCas: { readonly pool: CertificatePool },
  log: Log,
): ResponderIdentity {
  let signers: readonly OcspSigner[] = [];
  let stop: (() => void) | null = null;
  const firstCertificate = Promise.withResolvers<void>();

  function start(): () => void {
    return watchCertificate(folder, log, ({ cert, key }) => {
      const privateKey = createPrivateKey(key);
      signers = parsePemCertificates(cert).map((der) => {
        const certificate = readCertificate(der);
        const issuers = knownCas.pool.findIssuers(certificate).filter((item) => certificate.isSignedBy(item));
        return { key: privateKey, certificate, chain: issuers.filter(({ isSelfIssued }) => !isSelfIssued) };
      });
      firstCertificate.resolve();
    });
  }

  return {
    async getSigner(issuer) {
      stop ??= start();
      if (signers.length === 0) {
        await withTimeout(firstCertificate.promise, FIRST_WAIT_MS);
      }
      return signers.find(({ certificate }) => certificate.isSignedBy(issuer)) ?? signers[0] ?? null;
    },
    stop: () => stop?.(),
  };
}
