/** Exports a certificate or a public key as a file. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { encodeCertificatesOnly } from '#node/formats/crypto/cms/certificates-only.ts';
import { armourKeys } from '#node/formats/crypto/openpgp/armour.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { getKnownIssuerChain } from '#node/pki/keyring/issuer-chain.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ExportedFile, ExportFormat } from './certificates-types.ts';
import { findCertificate, fingerprintFromId } from './known-certificates.ts';

const FINGERPRINT_CHARS = 16; // Enough to tell files apart when there is no address.

/** The base name of an exported file: its owner, in characters that every file system accepts. */
export function exportBaseName(addresses: readonly string[], fingerprint: string): string {
  return (addresses[0] ?? fingerprint.slice(0, FINGERPRINT_CHARS)).replace(/[^A-Za-z0-9@._-]/g, '_');
}

export async function exportFile(
  { models }: ServiceDeps,
  { id, format }: { id: string; format: ExportFormat },
): Promise<ExportedFile> {
  const fingerprint = fingerprintFromId(id);
  const stored = findCertificate(models, fingerprint);
  if (stored) {
    const certificate = readCertificate(fromBase64Url(stored.facts.der));
    const getChain = () => [certificate, ...getKnownIssuerChain(models, certificate)].map(({ der }) => der);
    return toCertificateFile(stored, format, getChain);
  }
  const partnerKey = models.partnerKeys.get(fingerprint);
  const publicKey =
    partnerKey?.facts.publicKey ?? models.ownKeys.findByFingerprint(fingerprint)?.facts.publicKey;
  if (!publicKey) throw new AdminRefusal('unknown', 'certificates.notFound');
  const bytes = fromBase64Url(publicKey);
  const name = fingerprint.slice(-FINGERPRINT_CHARS);
  const mediaType = 'application/pgp-keys';
  if (format === 'openpgp-binary') return { fileName: `${name}.gpg`, mediaType, bytes };
  if (format === 'openpgp-armored') return { fileName: `${name}.asc`, mediaType, bytes: armourKeys([bytes]) };
  throw new AdminRefusal('not-exportable', 'certificates.formatNotForOpenPgp');
}

function toCertificateFile(
  { facts }: KnownCertificate,
  format: ExportFormat,
  getChain: () => Uint8Array[],
): ExportedFile {
  const der = fromBase64Url(facts.der);
  const name = exportBaseName(facts.addresses, facts.sha256);
  switch (format) {
    case 'der':
      return { fileName: `${name}.cer`, mediaType: 'application/pkix-cert', bytes: der };
    case 'pem':
      return { fileName: `${name}.pem`, mediaType: 'application/x-pem-file', bytes: toPem(der) };
    case 'p7b':
      return {
        fileName: `${name}.p7b`,
        mediaType: 'application/pkcs7-mime',
        bytes: encodeCertificatesOnly(getChain()),
      };
    default:
      throw new AdminRefusal('not-exportable', 'certificates.formatNotForCertificates');
  }
}

function toPem(der: Uint8Array): Buffer {
  const base64 = Buffer.from(der).toString('base64');
  const lines = base64.match(/.{1,64}/g) ?? [];
  return Buffer.from(`-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`);
}
