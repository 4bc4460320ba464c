/** ValidatePort from what is known here and what servers say. */
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { certificateStatus } from './certificate-status.ts';
import type { FetchIssuers } from './fetched-issuers.ts';
import type { ValidatePort } from './port.ts';
import type { StatusPorts } from './status-question.ts';

export function validation(ports: StatusPorts, fetchIssuers: FetchIssuers): ValidatePort {
  return {
    issuersOf: ({ certificate }) => fetchIssuers(certificate),
    async statusOf({ path, others, patienceMs }) {
      const certificates = path.map((der) => readCertificate(der));
      const anchor = certificates.at(-1);
      if (!anchor) return [];
      const along = others.flatMap(readable);
      return Promise.all(
        certificates.slice(0, -1).map((certificate, index) => {
          const issuer = certificates[index + 1] ?? anchor;
          return certificateStatus(ports, { certificate, issuer, anchor, others: along }, patienceMs);
        }),
      );
    },
  };
}

/** Material of strangers: what cannot be read does not help. */
function readable(der: Uint8Array): X509Certificate[] {
  try {
    return [readCertificate(der)];
  } catch (error) {
    if (error instanceof X509Error) return [];
    throw error;
  }
}
