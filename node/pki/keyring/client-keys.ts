/**
 * The keys with which a user's own mail client can decrypt, and whose private part the gateway does not hold:
 * certificates and OpenPGP keys that an operator imported, trusted or assigned for the address, and certificates from a
 * company directory. A key that merely arrived in a message does not count, since its owner may no longer have it.
 *
 * `models.reach` holds the keys that operators assigned to addresses and domains.
 */

import type { ClientKeys } from '#domain/mail/classify.ts';
import { reason } from '#domain/policy/reasons.ts';
import { ownKeyFor } from '#node/pki/ca/certified-keys.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { KnownPartnerKey } from '#projections/partner-keys.ts';
import type { AssignedKey } from '#projections/reach.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { certificatesSeenBy, partnerKeysSeenBy } from '#projections/upload-trust.ts';
import { type EncryptionValidator, encryptionCertificate, encryptionKey } from './encryption-keys.ts';
import { namesOfUser } from './user-names.ts';

const NO_CLIENT_KEY = reason('cause.noClientKey');

/** Tries the exact address first, since an apparent subaddress tag may be part of another user's name. */
export async function clientKeysOf(
  models: ReadModels,
  address: string,
  validator: EncryptionValidator,
  nowMs: number,
): Promise<ClientKeys> {
  const names = namesOfUser(models, address);
  const own = await keysOf(models, names.slice(0, 1), validator, nowMs);
  return names.length === 1 || own.certificate || own.openPgpKey
    ? own
    : keysOf(models, names, validator, nowMs);
}

async function keysOf(
  models: ReadModels,
  names: readonly string[],
  validator: EncryptionValidator,
  nowMs: number,
): Promise<ClientKeys> {
  const assigned = names.flatMap((name) => models.reach.keysFor(name, false));
  const certificates = clientCertificates(models, names, assigned);
  const certificate =
    certificates.length > 0
      ? await encryptionCertificate(certificates, validator, nowMs)
      : { found: null, why: NO_CLIENT_KEY };
  const keys = clientOpenPgpKeys(models, names, assigned);
  const openPgp = keys.length > 0 ? encryptionKey(keys, nowMs) : { found: null, why: NO_CLIENT_KEY };
  return {
    certificate: certificate.found,
    whyNoCertificate: certificate.why,
    openPgpKey: openPgp.found,
    whyNoOpenPgpKey: openPgp.why,
  };
}

/** Only explicit trust or assignment counts, not a valid path. Certificates from a directory rank below those. */
function clientCertificates(
  models: ReadModels,
  names: readonly string[],
  assigned: readonly AssignedKey[],
): KnownCertificate[] {
  const byAddress = names.flatMap((name) =>
    certificatesSeenBy(models, name, models.people.organisationOf(name)),
  );
  const asTrusted = (sha256: string, since: number): KnownCertificate[] => {
    const known = models.certificates.get(sha256);
    return known && known.trust !== 'distrusted' ? [{ ...known, trust: 'trusted', trustSince: since }] : [];
  };
  const fromAssignments = assigned.flatMap(({ key, since }) =>
    key.startsWith('smime/') ? asTrusted(key.slice('smime/'.length), since) : [],
  );
  const person = names.find(
    (name, at) => at === names.length - 1 || models.directory.personOf(name) !== null,
  );
  const listed = person === undefined ? [] : models.clientCertificates.of(person, models.directory);
  const all = [
    ...listed.flatMap((sha256) => asTrusted(sha256, 0)),
    ...byAddress.filter(({ trust }) => trust === 'trusted'),
    ...fromAssignments,
  ];
  const unique = new Map(all.map((item) => [item.facts.sha256, item]));
  return [...unique.values()].filter(
    ({ facts }) => !facts.usages.includes('ca') && ownKeyFor(models, facts) === null,
  );
}

function clientOpenPgpKeys(
  models: ReadModels,
  names: readonly string[],
  assigned: readonly AssignedKey[],
): KnownPartnerKey[] {
  const byAddress = names.flatMap((name) =>
    partnerKeysSeenBy(models, name, models.people.organisationOf(name)),
  );
  const fromAssignments = assigned.flatMap(({ key, since }): KnownPartnerKey[] => {
    const known = key.startsWith('openpgp/') ? models.partnerKeys.get(key.slice('openpgp/'.length)) : null;
    const isUsable = known && known.status !== 'distrusted' && known.status !== 'revoked';
    return isUsable ? [{ ...known, status: 'trusted', importedAtMs: since }] : [];
  });
  const all = [...byAddress.filter(({ status }) => status === 'trusted'), ...fromAssignments];
  const unique = new Map(all.map((item) => [item.fingerprint, item]));
  return [...unique.values()].filter(({ fingerprint }) => models.ownKeys.ofFingerprint(fingerprint) === null);
}
