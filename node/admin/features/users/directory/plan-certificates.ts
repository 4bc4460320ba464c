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

interface PlanOptions {
  /** Whether our certificates are also written to `userSMIMECertificate`. */
  readonly alsoSmime: boolean;
  readonly atMs: number;
}

export function planCertificates(
  models: ReadModels,
  directoryEntries: readonly DirectoryEntry[],
  options: PlanOptions,
): CertificatesPlan {
  const { atMs } = options;
  const entries: PlannedEntry[] = [];
  const hidden: string[] = [];
  const matched = new Set<string>();
  for (const entry of directoryEntries) {
    const users = entryAddresses(entry).flatMap((address) => models.users.findEnrolled(address) ?? []);
    for (const { address } of users) matched.add(address.toLowerCase());
    const current = users.flatMap(({ address }) => findEncryptionCertificate(models, address, atMs) ?? []);
    const entryPlan = planEntry(models, entry, current, options);
    const name = users[0]?.address ?? entry.dn;
    if (entryPlan) entries.push({ name, ...entryPlan });
    const foreignBundles = (entry.attributes.usersmimecertificate ?? []).filter(
      (file) => findGatewayCertificate(models, leafFingerprint(file)) === null,
    );
    if (current.length > 0 && foreignBundles.length > 0) hidden.push(name);
  }
  const absent = [...models.users.listEnrolledUsers()].flatMap(({ address }) =>
    !matched.has(address.toLowerCase()) && findEncryptionCertificate(models, address, atMs) ? [address] : [],
  );
  return { entries, absent, hidden };
}

/** Null if the entry is up to date. */
function planEntry(
  models: ReadModels,
  { dn, attributes }: DirectoryEntry,
  current: readonly KnownCertificate[],
  { alsoSmime, atMs }: PlanOptions,
): Omit<PlannedEntry, 'name'> | null {
  const currentByHash = new Map(current.map(({ facts }) => [facts.sha256, fromBase64Url(facts.der)]));
  const isObsolete = (id: string): boolean =>
    isRetiredGatewayCertificate(models, id, atMs) && !currentByHash.has(id);

  const publishedCertificates = attributes.usercertificate ?? [];
  const publishedHashes = new Set(publishedCertificates.map(sha256));
  const newCertificates = new Map([...currentByHash].filter(([id]) => !publishedHashes.has(id)));
  const obsoleteCertificates = publishedCertificates.filter((der) => isObsolete(sha256(der)));

  const publishedBundles = attributes.usersmimecertificate ?? [];
  const leafHashes = new Set(publishedBundles.map(leafFingerprint));
  const newLeaves = alsoSmime ? current.filter(({ facts }) => !leafHashes.has(facts.sha256)) : [];
  const obsoleteBundles = publishedBundles.filter((file) => isObsolete(leafFingerprint(file)));

  // Active Directory stores it as an octet string. Other servers use the certificate syntax, which requires `;binary`
  // (RFC 4523 §2.1).
  const attribute = attributes.objectsid ? 'userCertificate' : 'userCertificate;binary';
  const values = [
    { attribute, add: [...newCertificates.values()], remove: obsoleteCertificates },
    // An octet string on all servers; OpenLDAP rejects `;binary` here.
    {
      attribute: 'userSMIMECertificate',
      add: newLeaves.map((leaf) => toBundle(models, leaf)),
      remove: obsoleteBundles,
    },
  ].filter(({ add, remove }) => add.length + remove.length > 0);
  if (values.length === 0) return null;
  return {
    change: { dn, values },
    added: [...new Set([...newCertificates.keys(), ...newLeaves.map(({ facts }) => facts.sha256)])],
    removed: [...new Set([...obsoleteCertificates.map(sha256), ...obsoleteBundles.map(leafFingerprint)])],
  };
}

/** A P7B with the certificate and its chain. */
function toBundle(models: ReadModels, leaf: KnownCertificate): Uint8Array {
  const { certificate, chain } = toOwnCertificate(models, leaf, '');
  return encodeCertificatesOnly([certificate, ...chain]);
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

function findEncryptionCertificate(
  models: ReadModels,
  address: string,
  atMs: number,
): KnownCertificate | null {
  const keys = selectCurrentSmimeKeys(models, address, atMs, 0);
  return keys && models.certificates.get(keys.encryption.certificate);
}

/** Null unless the gateway has the certificate's private key. */
function findGatewayCertificate(models: ReadModels, id: string): KnownCertificate | null {
  const stored = models.certificates.get(id);
  if (stored === null) return null;
  return stored.facts.keyId !== null || findOwnKey(models, stored.facts) !== null ? stored : null;
}

/** Retired means revoked or expired. */
function isRetiredGatewayCertificate(models: ReadModels, id: string, atMs: number): boolean {
  const stored = findGatewayCertificate(models, id);
  return stored !== null && (stored.status === 'revoked' || stored.facts.notAfter <= atMs);
}
