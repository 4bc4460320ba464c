/**
 * What the own mail program of one of our people opens: a certificate or OpenPGP key that an operator has imported, trusted or
 * assigned for this address, or a certificate that a directory of the company has for the person, and whose private key the gateway
 * does not hold. One that only came with a mail does not count: nobody here knows whether its owner still has it.
 */

import type { ClientKeys } from '#domain/mail/classify.ts';
import { reason } from '#domain/policy/reasons.ts';
import { ownKeyFor } from '#node/pki/ca/certified-keys.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { KnownPartnerKey } from '#projections/partner-keys.ts';
import type { AssignedKey } from '#projections/reach.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type EncryptionValidator, encryptionCertificate, encryptionKey } from './encryption-keys.ts';

const NO_CLIENT_KEY = reason('cause.noClientKey');

/** First those of the address itself: what looks like a tag may be a part of another person's name. */
export async function clientKeysOf(
  models: ReadModels,
  address: string,
  validator: EncryptionValidator,
  nowMs: number,
): Promise<ClientKeys> {
  const names = models.reach.namesOf(address);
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

/** Trusted by an operator's word, not by a path: `assigned` is such a word, too. That of a directory stands behind them. */
function clientCertificates(
  models: ReadModels,
  names: readonly string[],
  assigned: readonly AssignedKey[],
): KnownCertificate[] {
  const named = names.flatMap((name) => models.certificates.ofAddress(name));
  const vouched = (sha256: string, since: number): KnownCertificate[] => {
    const known = models.certificates.get(sha256);
    return known && known.trust !== 'distrusted' ? [{ ...known, trust: 'trusted', trustSince: since }] : [];
  };
  const given = assigned.flatMap(({ key, since }) =>
    key.startsWith('smime/') ? vouched(key.slice('smime/'.length), since) : [],
  );
  const person = names.find(
    (name, at) => at === names.length - 1 || models.directory.personOf(name) !== null,
  );
  const listed = person === undefined ? [] : models.clientCertificates.of(person, models.directory);
  const all = [
    ...listed.flatMap((sha256) => vouched(sha256, 0)),
    ...named.filter(({ trust }) => trust === 'trusted'),
    ...given,
  ];
  const once = new Map(all.map((item) => [item.facts.sha256, item]));
  return [...once.values()].filter(
    ({ facts }) => !facts.usages.includes('ca') && ownKeyFor(models, facts) === null,
  );
}

function clientOpenPgpKeys(
  models: ReadModels,
  names: readonly string[],
  assigned: readonly AssignedKey[],
): KnownPartnerKey[] {
  const named = names.flatMap((name) => models.partnerKeys.ofAddress(name));
  const given = assigned.flatMap(({ key, since }): KnownPartnerKey[] => {
    const known = key.startsWith('openpgp/') ? models.partnerKeys.get(key.slice('openpgp/'.length)) : null;
    const isFit = known && known.status !== 'distrusted' && known.status !== 'revoked';
    return isFit ? [{ ...known, status: 'trusted', importedAtMs: since }] : [];
  });
  const all = [...named.filter(({ status }) => status === 'trusted'), ...given];
  const once = new Map(all.map((item) => [item.fingerprint, item]));
  return [...once.values()].filter(({ fingerprint }) => models.ownKeys.ofFingerprint(fingerprint) === null);
}
