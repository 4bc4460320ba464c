/** Reads one or more certificates from a PEM, DER, base64 or P7B file. */
import { readKeyFile } from './key-file.ts';
import type { X509Certificate } from './x509/certificate.ts';
import { readableCertificates } from './x509/certificate-bundle.ts';

/** Skips anything that is not a readable certificate. Throws X509Error `too-large`. */
export function certificatesInFile(octets: Uint8Array): X509Certificate[] {
  const parts = readKeyFile(octets);
  return readableCertificates(parts.flatMap((part) => (part.kind === 'certificates' ? [part.octets] : [])));
}
