/**
 * Finds the keys and certificates that are erased with an address, and counts those that must stay.
 *
 * Anything that another address needs is kept, or that address's mail could leave unencrypted. Anything revoked or
 * distrusted keeps its status, or the next message could bring it back as valid.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { certificateStream } from '#domain/pki/certificates/certificate.ts';
import { isImported } from '#domain/pki/keys/key-record.ts';
import { partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { findOwnKey } from '#node/pki/ca/certified-keys.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface PersonalKeys {
  /** Includes the records of an OpenPGP key from before its renewal. */
  readonly privateKeys: readonly OwnKey[];
  readonly ownCertificates: string[];
  readonly certificates: string[];
  readonly openPgpKeys: string[];
  /** `<key> <address or domain>`. */
  readonly assignments: string[];
  /** The streams of those that are revoked or distrusted. */
  readonly blocked: string[];
  /** `shared`: also used by another address. `foreign`: may still be valid outside the gateway. */
  readonly counts: { shared: number; foreign: number; imported: number };
}

/** `address` must be an `addressKey`. */
export function findPersonalKeys(models: ReadModels, address: string): PersonalKeys {
  const privateKeys = [...models.ownKeys.all()].filter((key) => isOwnedBy(key, address));
  const ownOpenPgp = classifyOwnOpenPgpKeys(models, address, privateKeys);
  const smime = classifyCertificates(models, address);
  const partnerOpenPgp = classifyPartnerKeys(models, address);
  const assignedToAddress = models.keyAssignments.get(address).keys.map(({ key }) => `${key} ${address}`);
  return {
    privateKeys,
    ownCertificates: smime.ownCertificates,
    certificates: smime.certificates,
    openPgpKeys: partnerOpenPgp.erasable,
    blocked: [...smime.blocked, ...partnerOpenPgp.blocked],
    assignments: [...assignedToAddress, ...ownOpenPgp.assignments, ...smime.assignments],
    counts: {
      shared: ownOpenPgp.shared + smime.shared + partnerOpenPgp.shared,
      foreign: ownOpenPgp.foreign + smime.foreign,
      imported: privateKeys.filter(({ facts }) => isImported(facts)).length,
    },
  };
}

const isOwnedBy = ({ facts: { owner } }: OwnKey, address: string): boolean =>
  owner.kind === 'person' && addressKey(owner.address) === address;

function classifyOwnOpenPgpKeys(models: ReadModels, address: string, privateKeys: readonly OwnKey[]) {
  const assignments: string[] = [];
  let shared = 0;
  let foreign = 0;
  for (const fingerprint of new Set(privateKeys.flatMap(({ facts }) => facts.fingerprint ?? []))) {
    if (!models.ownKeys.listByFingerprint(fingerprint).every((key) => isOwnedBy(key, address))) {
      shared += 1;
      continue;
    }
    if (models.ownKeys.findByFingerprint(fingerprint)?.status === 'active') foreign += 1;
    assignments.push(...listOtherAssignments(models, `openpgp/${fingerprint}`, address));
  }
  return { assignments, shared, foreign };
}

function classifyCertificates(models: ReadModels, address: string) {
  const ownCertificates: string[] = [];
  const certificates: string[] = [];
  const blocked: string[] = [];
  const assignments: string[] = [];
  let shared = 0;
  let foreign = 0;
  const inDirectory = models.clientCertificates.listByAddress(address, models.directory);
  for (const certificate of models.certificates.listAllByAddress(address)) {
    const { facts, status, trust, origin, firstPosition } = certificate;
    const { sha256, addresses, usages } = facts;
    if (usages.includes('ca') || inDirectory.includes(sha256)) continue;
    const otherAddresses = listOtherAddresses(models, addresses, address, firstPosition);
    const assigned = listOtherAssignments(models, `smime/${sha256}`, address);
    const hasKey = (owners: readonly string[]): boolean =>
      findOwnKey(models, { ...facts, addresses: owners }) !== null;
    // Once its only private key is erased, the certificate is useless, whatever other addresses it contains.
    const losesOnlyKey = hasKey([address]) && !hasKey(otherAddresses);
    if (!losesOnlyKey && otherAddresses.length + assigned.length > 0) shared += 1;
    else if (origin === 'own-ca') ownCertificates.push(sha256);
    else if (status === 'revoked' || trust === 'distrusted') blocked.push(certificateStream(sha256));
    else certificates.push(sha256);
    if (losesOnlyKey) assignments.push(...assigned);
    const isRevokedByCa = models.externalIssuing
      .listByHolder(address)
      .some((order) => order.sha256 === sha256 && order.autoRevoke);
    if (losesOnlyKey && origin !== 'own-ca' && status !== 'revoked' && !isRevokedByCa) foreign += 1;
  }
  return { ownCertificates, certificates, blocked, assignments, shared, foreign };
}

function classifyPartnerKeys(models: ReadModels, address: string) {
  const erasable: string[] = [];
  const blocked: string[] = [];
  let shared = 0;
  for (const { fingerprint, status, facts, firstPosition } of models.partnerKeys.listByAddress(address)) {
    const otherAddresses = listOtherAddresses(models, facts.addresses, address, firstPosition);
    const assigned = listOtherAssignments(models, `openpgp/${fingerprint}`, address);
    if (otherAddresses.length + assigned.length > 0) shared += 1;
    else if (status === 'revoked' || status === 'distrusted') blocked.push(partnerKeyStream(fingerprint));
    else erasable.push(fingerprint);
  }
  return { erasable, blocked, shared };
}

/** Ignores addresses erased since the key arrived; otherwise a key with two addresses could never be erased. */
function listOtherAddresses(
  models: ReadModels,
  addresses: readonly string[],
  address: string,
  since: bigint,
): string[] {
  return addresses
    .map(addressKey)
    .filter((other) => other !== address && (models.erasures.findLatest(other)?.position ?? 0n) < since);
}

const listOtherAssignments = ({ keyAssignments }: ReadModels, key: string, address: string): string[] =>
  keyAssignments
    .listTargets(key)
    .flatMap((target) => (addressKey(target) === address ? [] : [`${key} ${target}`]));
