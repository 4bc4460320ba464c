/** Certificates and public keys as files. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { certificatesOnly } from '#node/formats/crypto/cms/certificates-only.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { issuersAbove } from '#node/pki/keyring/issuer-chain.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ExportedFile, ExportFormat } from './certificates-types.ts';
import { exportName } from './export-name.ts';
import { findCertificate } from './known-certificates.ts';
import { openPgpKeys } from './lazy-openpgp.ts';

export async function exportFile(
  { models }: ServiceDeps,
  { id, format }: { id: string; format: ExportFormat },
): Promise<ExportedFile> {
  const fingerprint = id.slice(id.indexOf('/') + 1);
  const known = findCertificate(models, fingerprint);
  if (known) {
    const certificate = readCertificate(fromBase64Url(known.facts.der));
    const chain = () => [certificate, ...issuersAbove(models, certificate)].map(({ der }) => der);
    return certificateFile(known, format, chain);
  }
  const partner = models.partnerKeys.get(fingerprint);
  const publicKey = partner?.facts.publicKey ?? models.ownKeys.ofFingerprint(fingerprint)?.facts.publicKey;
  if (!publicKey) throw new AdminRefusal('unknown', 'There is no such certificate or key.');
  const bytes = fromBase64Url(publicKey);
  if (format === 'openpgp-binary') {
    return { fileName: `${fingerprint.slice(-16)}.gpg`, mediaType: 'application/pgp-keys', bytes };
  }
  if (format === 'openpgp-armored') {
    return {
      fileName: `${fingerprint.slice(-16)}.asc`,
      mediaType: 'application/pgp-keys',
      bytes: (await openPgpKeys()).armourKeys([bytes]),
    };
  }
  throw new AdminRefusal('not-exportable', 'An OpenPGP key has no such format.');
}

function certificateFile(
  { facts }: KnownCertificate,
  format: ExportFormat,
  chain: () => Uint8Array[],
): ExportedFile {
  const der = fromBase64Url(facts.der);
  const name = exportName(facts.addresses, facts.sha256);
  switch (format) {
    case 'der':
      return { fileName: `${name}.cer`, mediaType: 'application/pkix-cert', bytes: der };
    case 'pem':
      return { fileName: `${name}.pem`, mediaType: 'application/x-pem-file', bytes: pemOf(der) };
    case 'p7b':
      return {
        fileName: `${name}.p7b`,
        mediaType: 'application/pkcs7-mime',
        bytes: certificatesOnly(chain()),
      };
    default:
      throw new AdminRefusal('not-exportable', 'A certificate has no such format.');
  }
}

function pemOf(der: Uint8Array): Buffer {
  const lines =
    Buffer.from(der)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return Buffer.from(`-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`);
}
