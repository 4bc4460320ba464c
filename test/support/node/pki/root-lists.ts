/** Public root lists in the CCADB's format, with stand-in roots. */
import { createHash, X509Certificate } from 'node:crypto';
import type { TestCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

export interface ReportEntry {
  /** PEM or DER. */
  readonly certificate: string | Uint8Array;
  /** YYYY.MM.DD */
  readonly distrustAfter?: string;
}

/** For `sealgate roots update FILE --force`, which replaces the whole list. */
export function ccadbReport(...entries: readonly ReportEntry[]): string {
  const rows = entries.map(
    ({ certificate, distrustAfter = '' }) =>
      `"'${new X509Certificate(certificate).toString().trim()}'","${distrustAfter}"\n`,
  );
  return `"PEM","Distrust for S/MIME After Date"\n${rows.join('')}`;
}

/** The same for `--tls`. */
export const ccadbTlsReport = (...entries: readonly ReportEntry[]): string =>
  ccadbReport(...entries).replace('S/MIME', 'TLS');

const octal = (bytes: Uint8Array): string =>
  `MULTILINE_OCTAL\n${[...bytes].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('')}\nEND`;

/** A root in certdata.txt, with its trust and distrust date for email. For TLS it is trusted until 2020. */
export const certdataObjects = (
  { certificate: { der } }: TestCertificate,
  trust: string,
  date?: string,
): string => `# A comment
CKA_CLASS CK_OBJECT_CLASS CKO_CERTIFICATE
CKA_VALUE ${octal(der)}
CKA_NSS_SERVER_DISTRUST_AFTER ${octal(Buffer.from('200101000000Z'))}
CKA_NSS_EMAIL_DISTRUST_AFTER ${date ? octal(Buffer.from(date)) : 'CK_BBOOL CK_FALSE'}

CKA_CLASS CK_OBJECT_CLASS CKO_NSS_TRUST
CKA_CERT_SHA1_HASH ${octal(createHash('sha1').update(der).digest())}
CKA_TRUST_SERVER_AUTH CK_TRUST CKT_NSS_TRUSTED_DELEGATOR
CKA_TRUST_EMAIL_PROTECTION CK_TRUST CKT_NSS_${trust}
`;
