/**
 * Selects the users' keys to publish from the read models: each user's current signing and encryption keys. Retired and
 * expired keys are never returned. A revoked OpenPGP key is returned only when requested by its id, so that the
 * revocation becomes known.
 */

import { setImmediate } from 'node:timers/promises';
import { canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { Lock } from '#domain/kernel/lock.ts';
import { fingerprintsOf, keyIdOf } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';
import type {
  PublicKeysPort,
  PublishedCertificate,
  PublishedKey,
  PublishedPerson,
} from '#node/partners/key-server/lookup/port.ts';
import { brandingOfDomain } from '#node/partners/page-kit/branding.ts';
import { currentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { documentOf } from '#node/pki/discovery/locations.ts';
import { ownCertificate } from '#node/pki/keyring/own-keys.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { EnrolledPerson } from '#projections/people.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { excerptOf } from './key-excerpt.ts';
import { publishedAuthorities } from './published-authorities.ts';

/** The number of items to index before yielding to the event loop. */
const BATCH_SIZE = 500; // A few milliseconds.

/**
 * Indexes an append-only collection by computed ids, such as hashes or fingerprints. New items are indexed on demand and
 * in batches, so the process stays responsive: 100,000 keys take about a second.
 *
 * `identityOf` identifies items that were already indexed; a changed item has a new identity. The result takes the event
 * log's position, and scans the collection at most once per position.
 */
function incrementalIndex<T>(
  all: () => Iterable<T>,
  identityOf: (item: T) => unknown,
  idsOf: (item: T) => readonly string[],
): (id: string, position: bigint) => Promise<readonly T[]> {
  const seen = new Set<unknown>();
  const found = new Map<string, T[]>();
  let indexedPosition = -1n;
  const growing = new Lock();

  async function grow(position: bigint): Promise<void> {
    if (position === indexedPosition) return;
    let indexed = 0;
    for (const item of all()) {
      const identity = identityOf(item);
      if (seen.has(identity)) continue;
      seen.add(identity);
      for (const id of idsOf(item)) {
        const same = found.get(id);
        if (same) same.push(item);
        else found.set(id, [item]);
      }
      indexed += 1;
      if (indexed % BATCH_SIZE === 0) await setImmediate();
    }
    indexedPosition = position;
  }

  return async (id, position) => {
    // A failure rejects only the call that caused it; the item is not indexed again.
    await growing.run(() => grow(position));
    return found.get(id) ?? [];
  };
}

export function publicKeys(models: ReadModels, nowMs: () => number): PublicKeysPort {
  const findByWebKeyName = incrementalIndex(
    () => models.people.people(),
    ({ address }) => address,
    ({ address }) => [webKeyName(address)],
  );
  const findByKeyId = incrementalIndex(
    () => models.ownKeys.all(),
    ({ facts }) => facts,
    ({ facts }) => (facts.technology === 'openpgp' ? fingerprintsOfKey(facts).map(keyIdOf) : []),
  );

  const byAddress = (address: string): PublishedPerson | null => {
    const person = publishedPerson(models, address);
    if (person === null) return null;
    const certificates = certificatesOf(models, person.address, nowMs());
    const openPgp = openPgpOf(models, person, nowMs());
    if (certificates.length === 0 && openPgp === null) return null;
    return { address: person.address, name: person.name, certificates, openPgp };
  };

  const authorities = publishedAuthorities(models, nowMs);

  return {
    async ofAddress({ address }) {
      const parsed = parseMailbox(address);
      return parsed.ok ? byAddress(parsed.address.text) : null;
    },
    async ofWebKeyName({ domain, name }) {
      const found = await findByWebKeyName(`${name}@${canonicalDomain(domain)}`, models.position);
      return found.map(({ address }) => byAddress(address)).find((one) => one !== null) ?? null;
    },
    async ofKey({ id }) {
      const isFingerprint = id.length > 16;
      const found = await findByKeyId(isFingerprint ? keyIdOf(id) : id, models.position);
      // Reread each record, since it may have changed after it was indexed.
      const keys = found.flatMap(({ facts }) => models.ownKeys.get(facts.keyId) ?? []);
      for (const key of keys.filter(({ facts }) => !isFingerprint || fingerprintsOfKey(facts).includes(id))) {
        const published = inUse(models, key, nowMs()) ?? revoked(models, key);
        if (published) return published;
      }
      return null;
    },
    async isPublished({ domain }) {
      const canonical = canonicalDomain(domain);
      return canonical !== null && isPublished(models, `@${canonical}`);
    },
    async domainKeyDocument({ domain }) {
      const publication = models.domainPublications.stateOf(canonicalDomain(domain) ?? '');
      return publication && documentOf(publication);
    },
    async branding({ host, language }) {
      const labels = (canonicalDomain(host) ?? '').split('.');
      const domains = labels.map((_, i) => labels.slice(i).join('.'));
      const published = domains.find((domain) => isPublished(models, `@${domain}`));
      return published === undefined ? null : brandingOfDomain(models, published, language);
    },
    async authorities({ known }) {
      const all = authorities();
      return all.revision === known ? null : all;
    },
  };
}

const webKeyName = (address: string): string => {
  const at = address.lastIndexOf('@');
  return `${wkdName(address.slice(0, at))}${address.slice(at).toLowerCase()}`;
};

const fingerprintsOfKey = ({ publicKey }: OwnKey['facts']): string[] =>
  fingerprintsOf(fromBase64Url(publicKey));

const isPublished = (models: ReadModels, address: string): boolean =>
  models.people.domainOf(address)?.published === true;

function publishedPerson(models: ReadModels, address: string): EnrolledPerson | null {
  return isPublished(models, address) ? models.people.person(address) : null;
}

function certificatesOf(models: ReadModels, address: string, atMs: number): PublishedCertificate[] {
  const credentials = currentSmimeKeys(models, address, atMs, 0);
  if (credentials === null) return [];
  const { encryption, signature } = credentials;
  const chosen = encryption.certificate === signature.certificate ? [signature] : [encryption, signature];
  return chosen.flatMap(({ certificate, keyId }) => {
    const known = models.certificates.get(certificate);
    if (known === null) return [];
    const { certificate: der, chain } = ownCertificate(models, known, keyId);
    return [{ der, chain }];
  });
}

/** The user's current signing key record. */
function openPgpInUse(models: ReadModels, person: EnrolledPerson, atMs: number): OwnKey | null {
  const key = person.openPgp && models.ownKeys.get(person.openPgp.keyId);
  return key?.status === 'active' && (person.openPgp?.notAfter ?? Infinity) > atMs ? key : null;
}

function openPgpOf(models: ReadModels, person: EnrolledPerson, atMs: number): PublishedKey | null {
  const key = openPgpInUse(models, person, atMs);
  if (key === null) return null;
  // One key may serve several users, each with their own record.
  const isPublic = (address: string): boolean => {
    const other = publishedPerson(models, address);
    return other !== null && openPgpInUse(models, other, atMs)?.facts.publicKey === key.facts.publicKey;
  };
  return excerptOf(fromBase64Url(key.facts.publicKey), person.openPgp?.notAfter ?? null, isPublic);
}

function inUse(models: ReadModels, { facts }: OwnKey, atMs: number): PublishedKey | null {
  const person = facts.owner.kind === 'person' ? publishedPerson(models, facts.owner.address) : null;
  if (person === null || openPgpInUse(models, person, atMs)?.facts.keyId !== facts.keyId) return null;
  return openPgpOf(models, person, atMs);
}

/** Published only if it includes the revocation signature; otherwise it would look valid. */
function revoked(models: ReadModels, { status, facts }: OwnKey): PublishedKey | null {
  if (status !== 'revoked') return null;
  const isPublic = (address: string): boolean =>
    isPublished(models, address) &&
    models.ownKeys.ofAddress(address).some((key) => key.facts.publicKey === facts.publicKey);
  const excerpt = excerptOf(fromBase64Url(facts.publicKey), null, isPublic);
  return excerpt?.revoked ? excerpt : null;
}
