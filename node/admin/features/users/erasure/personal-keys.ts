/**
 * Which keys and certificates go with an address, and which must stay.
 *
 * What another address needs stays: without it that one's mail could leave unencrypted. What is revoked or distrusted stays: once
 * forgotten, the next mail could bring it back as good.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { isImported } from '#domain/pki/keys/key-record.ts';
import { ownKeyFor } from '#node/pki/ca/certified-keys.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface PersonalKeys {
  /** Also the records of an OpenPGP key from before it was renewed. */
  readonly privateKeys: readonly OwnKey[];
  readonly ownCertificates: string[];
  readonly certificates: string[];
  readonly openPgpKeys: string[];
  /** `<key> <address or domain>`. */
  readonly assignments: string[];
  readonly counts: { shared: number; blocked: number; foreign: number; imported: number };
}

/** `address`: its `addressKey`. */
export function personalKeys(models: ReadModels, address: string): PersonalKeys {
  const isTheirs = ({ facts: { owner } }: OwnKey): boolean =>
    owner.kind === 'person' && addressKey(owner.address) === address;
  const privateKeys = [...models.ownKeys.all()].filter(isTheirs);
  const imported = privateKeys.filter(({ facts }) => isImported(facts)).length;
  const held: PersonalKeys = {
    ...{ privateKeys, ownCertificates: [], certificates: [], openPgpKeys: [] },
    assignments: models.reach.of(address).keys.map(({ key }) => `${key} ${address}`),
    counts: { shared: 0, blocked: 0, foreign: 0, imported },
  };
  for (const fingerprint of new Set(privateKeys.flatMap(({ facts }) => facts.fingerprint ?? []))) {
    const records = models.ownKeys.allOfFingerprint(fingerprint);
    if (!records.every(isTheirs)) held.counts.shared += 1;
    else {
      if (models.ownKeys.ofFingerprint(fingerprint)?.status === 'active') held.counts.foreign += 1;
      held.assignments.push(...assignedElsewhere(models, `openpgp/${fingerprint}`, address));
    }
  }
  addCertificates(models, address, held);
  for (const { fingerprint, status, facts, firstPosition } of models.partnerKeys.ofAddress(address)) {
    const others = othersNamed(models, facts.addresses, address, firstPosition);
    const assigned = assignedElsewhere(models, `openpgp/${fingerprint}`, address);
    if (status === 'revoked' || status === 'distrusted') held.counts.blocked += 1;
    else if (others.length + assigned.length > 0) held.counts.shared += 1;
    else held.openPgpKeys.push(fingerprint);
  }
  return held;
}

function addCertificates(models: ReadModels, address: string, held: PersonalKeys): void {
  const inDirectory = models.clientCertificates.of(address, models.directory);
  for (const { facts, status, trust, origin, firstPosition } of models.certificates.naming(address)) {
    const { sha256, addresses, usages } = facts;
    if (usages.includes('ca') || inDirectory.includes(sha256)) continue;
    const others = othersNamed(models, addresses, address, firstPosition);
    const assigned = assignedElsewhere(models, `smime/${sha256}`, address);
    const hasKey = (owners: readonly string[]): boolean =>
      ownKeyFor(models, { ...facts, addresses: owners }) !== null;
    // With its only private key it is of no use to anybody, whomever else it names.
    const dies = hasKey([address]) && !hasKey(others);
    if (!dies && others.length + assigned.length > 0) held.counts.shared += 1;
    else if (origin === 'own-ca') held.ownCertificates.push(sha256);
    else if (status === 'revoked' || trust === 'distrusted') held.counts.blocked += 1;
    else held.certificates.push(sha256);
    if (dies) held.assignments.push(...assigned);
    if (dies && origin !== 'own-ca' && status !== 'revoked') held.counts.foreign += 1;
  }
}

/** Not those that were erased since it came: else a key of two addresses could never go. */
function othersNamed(
  models: ReadModels,
  addresses: readonly string[],
  address: string,
  since: bigint,
): string[] {
  return addresses
    .map(addressKey)
    .filter((item) => item !== address && (models.erasures.lastOf(item)?.position ?? 0n) < since);
}

const assignedElsewhere = ({ reach }: ReadModels, key: string, address: string): string[] =>
  reach.targetsOf(key).flatMap((target) => (addressKey(target) === address ? [] : [`${key} ${target}`]));
