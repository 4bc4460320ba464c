/**
 * Public certificates and keys of a selection in one file: a ZIP with a P7B and a key ring, which every program takes, or
 * one of these alone. What is revoked, distrusted or has ended is left out, and what only a directory's entry says.
 */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { isOnlyInDirectory } from '#domain/pki/certificates/certificate.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { certificatesOnly } from '#node/formats/crypto/cms/certificates-only.ts';
import { kindOf } from './certificate-rows.ts';
import type { ExportedFile } from './certificates-types.ts';
import { openPgpKeys } from './lazy-openpgp.ts';
import { type NamedFile, zipOf } from './zip-file.ts';

const KEYS_MAX = 5_000; // Some 10 MB; an answer to the page is no larger.

export async function exportMany(
  { models }: ServiceDeps,
  { search, kind }: { search: string; kind: 'own' | 'partner' },
  nowMs: number,
): Promise<ExportedFile> {
  const wanted = search.toLowerCase().replace(/^@/, '');
  const isMeant = (addresses: readonly string[]): boolean =>
    addresses.some((address) => address.toLowerCase().includes(wanted));
  const certificates: Uint8Array[] = [];
  for (const known of models.certificates.all()) {
    const { facts, status, trust } = known;
    if (kindOf(known) !== kind || status === 'revoked' || trust === 'distrusted' || facts.notAfter < nowMs)
      continue;
    if (isMeant(facts.addresses) && !isOnlyInDirectory(known)) certificates.push(fromBase64Url(facts.der));
  }
  const keys = new Map<string, Uint8Array>();
  const lasts = (end: number | null): boolean => end === null || end > nowMs;
  if (kind === 'partner') {
    for (const { facts, status, fingerprint } of models.partnerKeys.all())
      if (status === 'trusted' && lasts(facts.expiresAt) && isMeant(facts.addresses))
        keys.set(fingerprint, fromBase64Url(facts.publicKey));
  } else {
    for (const { facts, status } of models.ownKeys.all())
      if (status === 'active' && facts.fingerprint !== undefined && facts.owner.kind === 'person')
        if (isMeant([facts.owner.address])) keys.set(facts.fingerprint, fromBase64Url(facts.publicKey));
  }
  const count = certificates.length + keys.size;
  if (count === 0) throw new AdminRefusal('unknown', 'Nothing here fits that could be used now.');
  if (count > KEYS_MAX)
    throw new AdminRefusal('not-allowed', `${count} fit, more than ${KEYS_MAX}: choose fewer.`);
  const files: NamedFile[] = [];
  if (certificates.length > 0)
    files.push({ name: 'certificates.p7b', bytes: certificatesOnly(certificates) });
  if (keys.size > 0)
    files.push({ name: 'openpgp-keys.asc', bytes: (await openPgpKeys()).armourKeys([...keys.values()]) });
  return { fileName: 'keys.zip', mediaType: 'application/zip', bytes: await zipOf(files) };
}
