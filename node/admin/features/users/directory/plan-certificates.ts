/**
 * Determines which of our users' certificates are missing from a directory's entries, and which of ours there are
 * obsolete. Other certificates are left alone. Changes nothing.
 *
 * Outlook encrypts to `userSMIMECertificate` if it has a value, and otherwise to `userCertificate`.
 */
import { createHash } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { parseCellAddresses } from '#domain/users/cell-values.ts';
import { encodeCertificatesOnly } from '#node/formats/crypto/cms/certificates-only.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { findOwnKey, selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { toOwnCertificate } from '#node/pki/keyring/own-keys.ts';
import type { DirectoryChange, DirectoryEntry } from '#node/platform/fetch/port.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';

export const CERTIFICATE_ATTRIBUTES = ['userCertificate', 'userSMIMECertificate'];

export interface PlannedEntry {
  /** The user's address, or the entry's DN. */
  readonly name: string;
  readonly change: DirectoryChange;
  /** Hex SHA-256. */
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

export interface CertificatesPlan {
  readonly entries: readonly PlannedEntry[];
  /** Users who have a certificate but no entry. */
  readonly absent: readonly string[];
  /** Users for whom Outlook prefers another certificate in `userSMIMECertificate`. */
  readonly hidden: readonly string[];
}

/** With `alsoSmime`, ours are also written to `userSMIMECertificate`. */
export function planCertificates(
  models: ReadModels,
  directoryEntries: readonly DirectoryEntry[],
  alsoSmime: boolean,
  atMs: number,
): CertificatesPlan {
  const entries: PlannedEntry[] = [];
  const hidden: string[] = [];
  const matched = new Set<string>();
  for (const entry of directoryEntries) {
    const users = entryAddresses(entry).flatMap((address) => models.users.findEnrolled(address) ?? []);
    for (const { address } of users) matched.add(address.toLowerCase());
    const current = users.flatMap(({ address }) => encryptionCertificate(models, address, atMs) ?? []);
    const entryPlan = planEntry(models, entry, current, alsoSmime, atMs);
    const name = users[0]?.address ?? entry.dn;
    if (entryPlan) entries.push({ name, ...entryPlan });
    const foreignBundles = (entry.attributes.usersmimecertificate ?? []).filter(
      (file) => !isGatewayCertificate(models, leafFingerprint(file), null),
    );
    if (current.length > 0 && foreignBundles.length > 0) hidden.push(name);
  }
  const absent = [...models.users.listEnrolledUsers()].flatMap(({ address }) =>
    !matched.has(address.toLowerCase()) && encryptionCertificate(models, address, atMs) ? [address] : [],
  );
  return { entries, absent, hidden };
}

function planEntry(
  models: ReadModels,
  { dn, attributes }: DirectoryEntry,
  current: readonly KnownCertificate[],
  alsoSmime: boolean,
  atMs: number,
): Omit<PlannedEntry, 'name'> | null {
  const publishedCertificates = attributes.usercertificate ?? [];
  const currentByHash = new Map(current.map(({ facts }) => [facts.sha256, fromBase64Url(facts.der)]));
  const publishedHashes = new Set(publishedCertificates.map(sha256));
  const added = [...currentByHash].filter(([id]) => !publishedHashes.has(id));
  const removed = publishedCertificates.filter(
    (der) => isGatewayCertificate(models, sha256(der), atMs) && !currentByHash.has(sha256(der)),
  );
  const publishedBundles = attributes.usersmimecertificate ?? [];
  const leafHashes = new Set(publishedBundles.map(leafFingerprint));
  const newBundles = alsoSmime ? current.filter(({ facts }) => !leafHashes.has(facts.sha256)) : [];
  const obsoleteBundles = publishedBundles.filter(
    (file) =>
      isGatewayCertificate(models, leafFingerprint(file), atMs) && !currentByHash.has(leafFingerprint(file)),
  );
  if (added.length + removed.length + newBundles.length + obsoleteBundles.length === 0) return null;
  // Active Directory stores it as an octet string. Other servers use the certificate syntax, which requires `;binary`
  // (RFC 4523 §2.1).
  const attribute = attributes.objectsid ? 'userCertificate' : 'userCertificate;binary';
  const toBundle = (stored: KnownCertificate): Uint8Array => {
    const { certificate, chain } = toOwnCertificate(models, stored, '');
    return encodeCertificatesOnly([certificate, ...chain]);
  };
  const values = [
    { attribute, add: added.map(([, der]) => der), remove: removed },
    // An octet string on all servers; OpenLDAP rejects `;binary` here.
    { attribute: 'userSMIMECertificate', add: newBundles.map(toBundle), remove: obsoleteBundles },
  ].filter(({ add, remove }) => add.length + remove.length > 0);
  return {
    change: { dn, values },
    added: [...new Set([...added.map(([id]) => id), ...newBundles.map(({ facts }) => facts.sha256)])],
    removed: [...new Set([...removed.map(sha256), ...obsoleteBundles.map(leafFingerprint)])],
  };
}

const sha256 = (der: Uint8Array): string => createHash('sha256').update(der).digest('hex');

/** The SHA-256 of the first certificate in a P7B; empty if there is none. */
function leafFingerprint(file: Uint8Array): string {
  try {
    const [first] = readCertificateFile(file);
    return first ? sha256(first.der) : '';
  } catch {
    return '';
  }
}

const entryAddresses = ({ attributes }: DirectoryEntry): readonly string[] => {
  const { mail = [], proxyaddresses = [] } = attributes;
  return parseCellAddresses(
    [...mail, ...proxyaddresses].map((value) => Buffer.from(value).toString('utf8')).join('\n'),
  ).addresses;
};

function encryptionCertificate(models: ReadModels, address: string, atMs: number): KnownCertificate | null {
  const keys = selectCurrentSmimeKeys(models, address, atMs, 0);
  return keys && models.certificates.get(keys.encryption.certificate);
}

/** With `obsoleteAtMs`, matches only certificates that are revoked or expired at that time. */
function isGatewayCertificate(models: ReadModels, id: string, obsoleteAtMs: number | null): boolean {
  const stored = models.certificates.get(id);
  if (stored === null || (stored.facts.keyId === null && findOwnKey(models, stored.facts) === null))
    return false;
  return obsoleteAtMs === null || stored.status === 'revoked' || stored.facts.notAfter <= obsoleteAtMs;
}
