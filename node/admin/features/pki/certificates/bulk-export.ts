/** Exports many certificates and public keys in one file. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { isOnlyInDirectory } from '#domain/pki/certificates/certificate.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { encodeCertificatesOnly } from '#node/formats/crypto/cms/certificates-only.ts';
import { armourKeys } from '#node/formats/crypto/openpgp/armour.ts';
import { createZip, type NamedFile } from '#node/formats/zip/zip-file.ts';
import { hasRevokedIssuer } from '#node/pki/ca/own-issuer.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { certificateKind } from './certificate-rows.ts';
import type { ExportedFile } from './certificates-types.ts';

const KEYS_MAX = 5_000; // About 10 MB, the limit for a response.

/**
 * Exports the matching certificates and public keys as a ZIP with a P7B file, a keyring or both. Omits those that are
 * revoked, distrusted, expired or known only from a directory entry.
 */
export async function exportMany(
  { models }: ServiceDeps,
  { search, kind }: { search: string; kind: 'own' | 'partner' },
  nowMs: number,
): Promise<ExportedFile> {
  const searchText = search.toLowerCase().replace(/^@/, '');
  const isSelected = (addresses: readonly string[]): boolean =>
    addresses.some((address) => address.toLowerCase().includes(searchText));
  const certificates = [...models.certificates.all()]
    .filter(
      (stored) =>
        certificateKind(stored) === kind &&
        isExportable(models, stored, nowMs) &&
        isSelected(stored.facts.addresses),
    )
    .map(({ facts }) => fromBase64Url(facts.der));
  const openPgpKeys = kind === 'partner' ? listPartnerKeys(models, nowMs) : listUserKeys(models);
  const keys = new Map(
    openPgpKeys
      .filter(({ addresses }) => isSelected(addresses))
      .map(({ fingerprint, publicKey }) => [fingerprint, fromBase64Url(publicKey)]),
  );
  const count = certificates.length + keys.size;
  if (count === 0) throw new AdminRefusal('unknown', 'certificates.noMatch');
  if (count > KEYS_MAX)
    throw new AdminRefusal('not-allowed', 'certificates.tooManyMatches', { count, max: KEYS_MAX });
  const files: NamedFile[] = [];
  if (certificates.length > 0)
    files.push({ name: 'certificates.p7b', bytes: encodeCertificatesOnly(certificates) });
  if (keys.size > 0) files.push({ name: 'openpgp-keys.asc', bytes: armourKeys([...keys.values()]) });
  return { fileName: 'keys.zip', mediaType: 'application/zip', bytes: await createZip(files) };
}

const isExportable = (models: ReadModels, stored: KnownCertificate, nowMs: number): boolean =>
  stored.status !== 'revoked' &&
  !hasRevokedIssuer(models, stored) &&
  stored.trust !== 'distrusted' &&
  stored.facts.notAfter >= nowMs &&
  !isOnlyInDirectory(stored);

interface OpenPgpExport {
  readonly fingerprint: string;
  readonly addresses: readonly string[];
  /** Base64url. */
  readonly publicKey: string;
}

const listPartnerKeys = ({ partnerKeys }: ReadModels, nowMs: number): OpenPgpExport[] =>
  [...partnerKeys.all()]
    .filter(
      ({ status, facts }) => status === 'trusted' && (facts.expiresAt === null || facts.expiresAt > nowMs),
    )
    .map(({ fingerprint, facts }) => ({
      fingerprint,
      addresses: facts.addresses,
      publicKey: facts.publicKey,
    }));

const listUserKeys = ({ ownKeys }: ReadModels): OpenPgpExport[] =>
  [...ownKeys.all()].flatMap(({ status, facts: { fingerprint, owner, publicKey } }) =>
    status === 'active' && fingerprint !== undefined && owner.kind === 'person'
      ? [{ fingerprint, addresses: [owner.address], publicKey }]
      : [],
  );
