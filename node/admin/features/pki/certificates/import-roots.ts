/** Trusts the root CAs in an imported file. Intermediate CAs are only stored, since they are trusted through their root. */

import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { ImportEntry } from './certificates-types.ts';
import { keyNote, type Note } from './import-notes.ts';
import { isTrustedCa } from './known-certificates.ts';
import { type ParsedImport, readableCertificates } from './parse-import-file.ts';
import { trustCertificate } from './trust-certificate.ts';

/** Returns the entry with the outcome of trusting it. The read models must already reflect the import. */
async function trustRoot(
  deps: ServiceDeps,
  entry: ImportEntry,
  certificate: X509Certificate,
  actor: Actor,
  { isPreview }: { isPreview: boolean },
): Promise<ImportEntry> {
  const refuse = (note: Note): ImportEntry => ({ ...entry, outcome: 'refused', ...note });
  if (entry.what !== 'authority' || entry.outcome === 'refused') return entry;
  const facts = toCertificateDetails(certificate, null);
  const stored = deps.models.certificates.get(facts.sha256);
  const authority = stored ?? ({ status: 'known', trust: 'by-path', origin: 'operator', facts } as const);
  if (authority.status === 'revoked') return refuse(keyNote('revoked'));
  const { distrustedKeys } = deps.models.publicRoots.store;
  if (authority.trust === 'distrusted' || distrustedKeys.includes(facts.publicKeySha256))
    return refuse(keyNote('staysDistrusted'));
  if (!certificate.isSelfIssued) return { ...entry, ...keyNote('intermediate') };
  const name = facts.subject;
  if (isTrustedCa(deps.models, authority))
    return { ...entry, name, outcome: 'already-known', ...keyNote('alreadyTrusted') };
  if (actor.atMs >= facts.notAfter) return refuse(keyNote('expiredRoot'));
  // `openssl req -x509` marks a user's certificate as a CA. Trusting it would let that user sign as anyone.
  if (facts.addresses.length > 0 && !certificate.extensions.keyUsage) return refuse(keyNote('maybeUser'));
  if (isPreview) return { ...entry, name, outcome: 'new', ...keyNote('willBeRoot') };
  if (!stored) return refuse(keyNote('notStored'));
  await trustCertificate(deps, stored, 'trusted', metaForStep(actor, `trust|${facts.sha256}`));
  return { ...entry, name, outcome: 'imported', ...keyNote('isRoot') };
}

export async function trustRoots(
  deps: ServiceDeps,
  parsed: ParsedImport,
  entries: readonly ImportEntry[],
  actor: Actor,
  mode: { isPreview: boolean },
): Promise<ImportEntry[]> {
  const byId = new Map(
    readableCertificates(parsed).map((certificate) => [`smime/${certificate.sha256}`, certificate]),
  );
  const result: ImportEntry[] = [];
  for (const entry of entries) {
    const certificate = byId.get(entry.id ?? '');
    result.push(certificate ? await trustRoot(deps, entry, certificate, actor, mode) : entry);
  }
  return result;
}
