/**
 * Which certificates in the entries of a directory are those of our people's own mail programs, and what that changes. Changes nothing.
 *
 * People may write into their own entries, so nothing there is believed about anybody else.
 */
import { createHash } from 'node:crypto';
import type { CertificateFacts } from '#domain/pki/certificates/certificate.ts';
import { CERTIFICATES_MAX, type Holder } from '#domain/users/client-certificates.ts';
import type { ListEntry } from '#domain/users/list-entry.ts';
import { certificatesInFile } from '#node/formats/crypto/certificate-file.ts';
import { keyStrength } from '#node/formats/crypto/cms/key-strength.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
import { ownKeyFor } from '#node/pki/ca/certified-keys.ts';
import { issuersAbove } from '#node/pki/keyring/issuer-chain.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { DirectoryProjection } from '#projections/directory.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { addressesOf, type EntriesByName, entriesOf, isDisabled } from './accounts.ts';
import type { PassedOver, WhyPassedOver } from './directories-types.ts';

const VALUE_BYTES_MAX = 64 * 1024; // A signed message with a chain of post-quantum certificates.
const CERTIFICATE_BYTES_MAX = 16 * 1024; // The log keeps it for ever.
const VALUES_MAX = 50; // Of one attribute; a certificate a year for a working life.

type Models = Pick<ReadModels, 'authorities' | 'certificates' | 'ownKeys' | 'people'>;

export interface CertificateSources {
  readonly models: Models;
  /** Those that have certificates. */
  readonly entries: readonly DirectoryEntry[];
  /** All, without certificates. */
  readonly accounts: EntriesByName;
  /** The list of people, and all lists, as this reading leaves them. */
  readonly people: ReadonlyMap<string, ListEntry>;
  readonly lists: Pick<DirectoryProjection, 'personOf'>;
  readonly before: ReadonlyMap<string, readonly string[]>;
  readonly atMs: number;
}

export interface ClientCertificatesPlan {
  /** Certificates that the store does not have yet. */
  readonly unknown: readonly CertificateFacts[];
  readonly changes: readonly Holder[];
  /** People with a certificate, before and afterwards. */
  readonly sizeBefore: number;
  readonly size: number;
  /** Who has none any more, although one has not ended yet. */
  readonly vanished: number;
  readonly passedOver: readonly PassedOver[];
}

interface Found {
  readonly facts: CertificateFacts;
  /** Null: it was taken before, and is not read again. */
  readonly read: X509Certificate | null;
}

export function planClientCertificates(sources: CertificateSources): ClientCertificatesPlan {
  const { models, before, atMs } = sources;
  const after = new Map<string, readonly string[]>();
  const unknown = new Map<string, CertificateFacts>();
  const passedOver: PassedOver[] = [];
  // What was taken before is as good as it was, unless its authority may have been refused since.
  const checked = models.certificates.authorities().some(isRefused) ? null : before;
  for (const [address, { own: entries, shared }] of entriesByPerson(sources)) {
    for (const { name, entry } of shared)
      if (certificatesIn(models, [entry], []).some((found) => found === null || isOfProgram(models, found)))
        passedOver.push({ address: name, why: 'shared-address' });
    const fit: CertificateFacts[] = [];
    for (const found of certificatesIn(models, entries, checked?.get(address) ?? [])) {
      if (found === null) passedOver.push({ address, why: 'unreadable' });
      else if (isOfProgram(models, found)) {
        const why = whyNot(sources, address, found);
        if (why === null) fit.push(found.facts);
        else passedOver.push({ address, why });
      }
    }
    const taken = fit.sort(lastingFirst).slice(0, CERTIFICATES_MAX);
    for (const facts of taken) if (!models.certificates.get(facts.sha256)) unknown.set(facts.sha256, facts);
    if (taken.length > 0)
      after.set(
        address,
        taken.map(({ sha256 }) => sha256),
      );
  }
  const changes = [...new Set([...after.keys(), ...before.keys()])]
    .map((address) => ({ address, certificates: after.get(address) ?? [] }))
    .filter(({ address, certificates }) => certificates.join() !== (before.get(address) ?? []).join());
  const lasts = (sha256: string): boolean => (models.certificates.get(sha256)?.facts.notAfter ?? 0) >= atMs;
  const vanished = [...before].filter(([address, had]) => !after.has(address) && had.some(lasts)).length;
  const sizes = { sizeBefore: before.size, size: after.size };
  return { unknown: [...unknown.values()], changes, ...sizes, vanished, passedOver };
}

const lastingFirst = (a: CertificateFacts, b: CertificateFacts): number =>
  b.notAfter - a.notAfter || (a.sha256 < b.sha256 ? -1 : 1);

const isOfProgram = (models: Models, { facts }: Found): boolean =>
  !facts.usages.includes('ca') && !isOurs(models, facts);

interface PersonEntries {
  readonly own: readonly DirectoryEntry[];
  /** Those that do not count; `name`: an address that no other one has, or else the main one. */
  readonly shared: readonly { readonly name: string; readonly entry: DirectoryEntry }[];
}

/** Of people in our mail domains whose accounts are in use, by their main addresses. */
function entriesByPerson({
  models,
  entries,
  accounts,
  people,
  atMs,
}: CertificateSources): Map<string, PersonEntries> {
  const withCertificates = new Map(entries.map((entry) => [entry.dn, entry]));
  const found = new Map<string, PersonEntries>();
  if (withCertificates.size === 0) return found;
  const isOneOfOurs = (item: string): boolean => item.includes('@') && models.people.domainOf(item) !== null;
  for (const [address, person] of people) {
    const inUse = entriesOf(person, accounts).filter((entry) => !isDisabled(entry, atMs));
    if (!inUse.some(({ dn }) => withCertificates.has(dn)) || ![address, ...person.also].some(isOneOfOurs))
      continue;
    const counting = withAllAddresses(inUse);
    const shared = inUse.flatMap((item) => {
      const entry = withCertificates.get(item.dn);
      if (!entry || counting.includes(item)) return [];
      const others = inUse.filter((other) => other !== item).flatMap(addressesOf);
      return [{ name: addressesOf(item).find((its) => !others.includes(its)) ?? address, entry }];
    });
    found.set(address, { own: counting.flatMap(({ dn }) => withCertificates.get(dn) ?? []), shared });
  }
  return found;
}

/** Entries with one main address, as that of a team, are one person in the list: none gets the mail to an address that it lacks. */
function withAllAddresses(entries: readonly DirectoryEntry[]): readonly DirectoryEntry[] {
  if (entries.length < 2) return entries;
  const { size } = new Set(entries.flatMap(addressesOf));
  return entries.filter((entry) => new Set(addressesOf(entry)).size === size);
}

/** Each once; null for a value that cannot be read. `userSMIMECertificate` has a signed message with a chain (RFC 2798 §2.8). */
function certificatesIn(
  { certificates }: Models,
  entries: readonly DirectoryEntry[],
  taken: readonly string[],
): (Found | null)[] {
  const found = new Map<string, Found | null>();
  const values = entries.flatMap(({ attributes: { usercertificate = [], usersmimecertificate = [] } }) => [
    ...usercertificate.slice(-VALUES_MAX),
    ...usersmimecertificate.slice(-VALUES_MAX),
  ]);
  for (const value of values) {
    const id = createHash('sha256').update(value).digest('hex');
    const known = certificates.get(id);
    if (known && (taken.includes(id) || known.facts.keyId !== null)) {
      found.set(id, { facts: known.facts, read: null });
      continue;
    }
    const all = readable(value);
    if (all.length === 0) found.set(id, null);
    for (const read of all) found.set(read.sha256, { facts: factsOfCertificate(read, null), read });
  }
  return [...found.values()];
}

function readable(value: Uint8Array): X509Certificate[] {
  if (value.length > VALUE_BYTES_MAX) return [];
  try {
    return certificatesInFile(value).filter(({ der }) => der.length <= CERTIFICATE_BYTES_MAX);
  } catch {
    return []; // One entry does not stop the reading of all others.
  }
}

/** The gateway holds its private key: it has published it there itself, or somebody has had that key certified again. */
const isOurs = (models: Models, facts: CertificateFacts): boolean =>
  ownKeyFor(models, facts) !== null ||
  models.certificates.ofKey(facts.publicKeySha256).some((item) => item.facts.keyId !== null);

function whyNot(
  { models, lists, atMs }: CertificateSources,
  address: string,
  { facts, read }: Found,
): WhyPassedOver | null {
  const isTheirs = (item: string): boolean => lists.personOf(item) === address;
  if (!facts.addresses.some(isTheirs)) return 'other-address';
  if (!facts.usages.includes('encrypt')) return 'no-encryption';
  if (facts.notAfter < atMs) return 'expired';
  if (isRefused(models.certificates.get(facts.sha256))) return 'distrusted';
  if (read === null) return null;
  if (read.publicKey === null || keyStrength(read.publicKey).strength !== 'fine') return 'weak-key';
  const above = issuersAbove(models, read);
  if (above.some(({ sha256 }) => isRefused(models.certificates.get(sha256)))) return 'distrusted';
  const owners = models.certificates.addressesOfKey(facts.publicKeySha256);
  return owners.every((item) => facts.addresses.includes(item)) ? null : 'other-address';
}

const isRefused = (known: KnownCertificate | null): boolean =>
  known?.trust === 'distrusted' || known?.status === 'revoked';
