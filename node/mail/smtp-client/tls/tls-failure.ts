/** Maps TLS failures to the result types of TLS reports (RFC 8460 §4.3). Pure. */

/** The host is not in the domain's MTA-STS policy. */
export const NOT_IN_POLICY = 'ESTSPOLICY';
/** The TLSA lookup failed. */
export const NO_TLSA = 'ETLSA';
/** The certificate matches no TLSA record. */
export const TLSA_MISMATCH = 'TLSA_MISMATCH';
/** None of the host's TLSA records is usable. */
export const TLSA_UNUSABLE = 'TLSA_UNUSABLE';
export const NO_STARTTLS = 'NO_STARTTLS';

const REPORT_TYPE_BY_CODE: Readonly<Record<string, string>> = {
  [NO_STARTTLS]: 'starttls-not-supported',
  [NO_TLSA]: 'dnssec-invalid',
  [NOT_IN_POLICY]: 'certificate-host-mismatch',
  [TLSA_MISMATCH]: 'validation-failure',
  [TLSA_UNUSABLE]: 'tlsa-invalid',
  ERR_TLS_CERT_ALTNAME_INVALID: 'certificate-host-mismatch',
  CERT_HAS_EXPIRED: 'certificate-expired',
  CERT_NOT_YET_VALID: 'certificate-not-trusted',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'certificate-not-trusted',
  SELF_SIGNED_CERT_IN_CHAIN: 'certificate-not-trusted',
  CERT_UNTRUSTED: 'certificate-not-trusted',
  CERT_REJECTED: 'certificate-not-trusted',
  CERT_SIGNATURE_FAILURE: 'certificate-not-trusted',
  INVALID_CA: 'certificate-not-trusted',
  INVALID_PURPOSE: 'certificate-not-trusted',
};

/** `code` comes from OpenSSL, Node or this file. */
export function toTlsReportType(code: string): string {
  return (
    REPORT_TYPE_BY_CODE[code] ?? (/^UNABLE_TO_/.test(code) ? 'certificate-not-trusted' : 'validation-failure')
  );
}
