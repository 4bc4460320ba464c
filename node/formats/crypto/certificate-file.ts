/** The certificates in a file as people and servers give them: PEM, DER, base64 or a P7B, alone or many. */
import { readKeyFile } from './key-file.ts';
import type { X509Certificate } from './x509/certificate.ts';
import { readableCertificates } from './x509/certificate-bundle.ts';

/** What cannot be read, or is something else, is left out. Throws X509Error `too-large`. */
export function certificatesInFile(octets: Uint8Array): X509Certificate[] {
  const parts = readKeyFile(octets);
  return readableCertificates(parts.flatMap((part) => (part.kind === 'certificates' ? [part.octets] : [])));
}
