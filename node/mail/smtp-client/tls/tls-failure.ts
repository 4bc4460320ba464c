/** What went wrong with TLS, in the words of reports (RFC 8460 §4.3). Pure. */

/** A host that the domain's MTA-STS policy does not name. */
export const NOT_IN_POLICY = 'ESTSPOLICY';
/** What protects the hosts of the domain cannot be looked up now. */
export const NO_TLSA = 'ETLSA';
/** The certificate is none that the TLSA records name. */
export const TLSA_MISMATCH = 'TLSA_MISMATCH';
/** No TLSA record of the host can judge a certificate. */
export const TLSA_UNUSABLE = 'TLSA_UNUSABLE';
export const NO_STARTTLS = 'NO_STARTTLS';

const TYPES: Readonly<Record<string, string>> = {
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

/** `code`: as OpenSSL and Node name it, or one of ours. */
export function failureTypeOf(code: string): string {
  return TYPES[code] ?? (/^UNABLE_TO_/.test(code) ? 'certificate-not-trusted' : 'validation-failure');
}
