/** Finds all data about one address: what an erasure removes and what it must keep. docs/reference/erasure.md explains why. */

import { addressKey } from '#domain/formats/address/address.ts';
import { certificateStream } from '#domain/pki/certificates/certificate.ts';
import { exportStream } from '#domain/pki/keys/key-export.ts';
import { isImported } from '#domain/pki/keys/key-record.ts';
import { partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { offlineSubject } from '#domain/pki/keys/sealed-secret.ts';
import { clientCertificatesStream } from '#domain/users/client-certificates.ts';
import type { Erasable, ErasedKind, RemainingData, RemainingKind } from '#domain/users/erasure/erasure.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { userListStream } from '#domain/users/user-list.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { findOwnKey } from '#node/pki/ca/certified-keys.ts';
import type { OrderedCertificate } from '#projections/external-issuing.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { LogPorts } from './log-ports.ts';

/**
 * The keys and certificates that are erased with an address, and counts of those that must stay.
 *
 * Anything that another address needs is kept, or that address's mail could leave unencrypted. Anything revoked or
 * distrusted keeps its status, or the next message could bring it back as valid.
 */
interface PersonalKeys {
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
function findPersonalKeys(models: ReadModels, address: string): PersonalKeys {
  const isOwned = ({ facts: { owner } }: OwnKey): boolean =>
    owner.kind === 'person' && addressKey(owner.address) === address;
  const privateKeys = [...models.ownKeys.all()].filter(isOwned);
  const imported = privateKeys.filter(({ facts }) => isImported(facts)).length;
  const result: PersonalKeys = {
    privateKeys,
    ownCertificates: [],
    certificates: [],
    openPgpKeys: [],
    blocked: [],
    assignments: models.keyAssignments.get(address).keys.map(({ key }) => `${key} ${address}`),
    counts: { shared: 0, foreign: 0, imported },
  };
  for (const fingerprint of new Set(privateKeys.flatMap(({ facts }) => facts.fingerprint ?? []))) {
    const records = models.ownKeys.listByFingerprint(fingerprint);
    if (!records.every(isOwned)) result.counts.shared += 1;
    else {
      if (models.ownKeys.findByFingerprint(fingerprint)?.status === 'active') result.counts.foreign += 1;
      result.assignments.push(...listOtherAssignments(models, `openpgp/${fingerprint}`, address));
    }
  }
  addCertificates(models, address, result);
  for (const { fingerprint, status, facts, firstPosition } of models.partnerKeys.listByAddress(address)) {
    const otherAddresses = listOtherAddresses(models, facts.addresses, address, firstPosition);
    const assigned = listOtherAssignments(models, `openpgp/${fingerprint}`, address);
    if (otherAddresses.length + assigned.length > 0) result.counts.shared += 1;
    else if (status === 'revoked' || status === 'distrusted')
      result.blocked.push(partnerKeyStream(fingerprint));
    else result.openPgpKeys.push(fingerprint);
  }
  return result;
}

function addCertificates(models: ReadModels, address: string, result: PersonalKeys): void {
  const inDirectory = models.clientCertificates.listByAddress(address, models.directory);
  for (const { facts, status, trust, origin, firstPosition } of models.certificates.listAllByAddress(
    address,
  )) {
    const { sha256, addresses, usages } = facts;
    if (usages.includes('ca') || inDirectory.includes(sha256)) continue;
    const otherAddresses = listOtherAddresses(models, addresses, address, firstPosition);
    const assigned = listOtherAssignments(models, `smime/${sha256}`, address);
    const hasKey = (owners: readonly string[]): boolean =>
      findOwnKey(models, { ...facts, addresses: owners }) !== null;
    // Once its only private key is erased, the certificate is useless, whatever other addresses it contains.
    const losesOnlyKey = hasKey([address]) && !hasKey(otherAddresses);
    if (!losesOnlyKey && otherAddresses.length + assigned.length > 0) result.counts.shared += 1;
    else if (origin === 'own-ca') result.ownCertificates.push(sha256);
    else if (status === 'revoked' || trust === 'distrusted') result.blocked.push(certificateStream(sha256));
    else result.certificates.push(sha256);
    if (losesOnlyKey) result.assignments.push(...assigned);
    const isRevokedByCa = models.externalIssuing
      .listByHolder(address)
      .some((order) => order.sha256 === sha256 && order.autoRevoke);
    if (losesOnlyKey && origin !== 'own-ca' && status !== 'revoked' && !isRevokedByCa)
      result.counts.foreign += 1;
  }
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

export interface PersonalDataDeps extends LogPorts {
  readonly cluster: Pick<ClusterClient, 'view'>;
  readonly queryGateways: QueryGateways;
}

/** Certificates from untrusted CAs are not in the log. Each gateway deletes its own when it learns of the erasure. */
async function findInactiveCertificates(
  { queryGateways, models }: PersonalDataDeps,
  address: string,
): Promise<string[]> {
  const erasedAtMs = models.erasures.findLatest(address)?.atMs ?? 0;
  const certificates = (await queryGateways({ ask: 'inactive', address }))
    .flatMap(({ sources }) => sources ?? [])
    .flatMap(({ inactive = [] }) => inactive)
    .filter(({ sha256, lastAtMs }) => lastAtMs > erasedAtMs && models.certificates.get(sha256) === null);
  return [...new Set(certificates.map(({ sha256 }) => sha256))];
}

export interface PersonalData {
  readonly erasable: Erasable;
  readonly remains: readonly RemainingData[];
  /** The streams of revoked and distrusted certificates and keys, which keep their status but lose their contents. */
  readonly blockedStreams: readonly string[];
  /** The streams whose contents must not be redacted yet. */
  readonly keptStreams: ReadonlySet<string>;
  /** The streams of anyone's certificates that an external CA may have to revoke, for which it needs their contents. */
  readonly streamsToRevoke: ReadonlySet<string>;
}

/** `address` must be an `addressKey`. */
export async function findPersonalData(deps: PersonalDataDeps, address: string): Promise<PersonalData> {
  const { models } = deps;
  const keys = findPersonalKeys(models, address);
  const fromModels = findErasable(models, address, keys, deps.nowMs());
  const isExternalUser =
    [fromModels['pdf-password'], fromModels.mailbox, fromModels['phone-number']].flat().length > 0;
  const byKind = {
    ...fromModels,
    certificate: [...fromModels.certificate, ...(await findInactiveCertificates(deps, address))],
    'data-key': await listDataKeySubjects(deps, address, keys, isExternalUser),
  };
  const erasable = Object.fromEntries(Object.entries(byKind).filter(([, ids]) => ids.length > 0));
  const directories = [...models.clientCertificates.all()].filter(([, holders]) =>
    holders.has(entryKey(address)),
  );
  const keptStreams = new Set([
    ...findRetainedLists(models, address).map(userListStream),
    ...directories.map(([directory]) => clientCertificatesStream(directory)),
  ]);
  const remains = await findRetainedData(deps, address, keys, erasable);
  const streamsToRevoke = new Set(
    listAwaitingRevocation(deps, models.externalIssuing.listOrderedCertificates()).map(certificateStream),
  );
  return { erasable, remains, blockedStreams: keys.blocked, keptStreams, streamsToRevoke };
}

/** Whether an alias or subaddress has more than entries in lists, and so needs an erasure of its own. */
export function hasOwnData(models: ReadModels, address: string, nowMs: number): boolean {
  const keys = findPersonalKeys(models, address);
  const { 'list-row': _, ...erasable } = findErasable(models, address, keys, nowMs);
  return Object.values(erasable).flat().length + keys.counts.shared + keys.blocked.length > 0;
}

function findErasable(
  models: ReadModels,
  address: string,
  keys: PersonalKeys,
  nowMs: number,
): Record<Exclude<ErasedKind, 'data-key'>, readonly string[]> {
  const user = models.users.getState(address);
  const hasSeat = user.status === 'enrolled' || (user.status === 'removed' && user.retired !== undefined);
  const passwords = [...models.pdf.pairs()]
    .filter(({ recipient }) => recipient === address)
    .flatMap(({ sender, passwords: pairPasswords }) =>
      pairPasswords.map(({ version }) => `${version} ${sender}`),
    );
  const hasMailbox = models.webmail.listAccounts(address).some(({ opened }) => opened > 0);
  const hasNumber = models.phoneNumbers.getState(address) !== null;
  const addressIf = (applies: boolean): string[] => (applies ? [address] : []);
  return {
    seat: addressIf(hasSeat),
    request: addressIf(models.externalIssuing.getRequest(address).status !== 'none'),
    deputy: [...models.delegations.all()]
      .filter(
        (delegation) =>
          delegation.until > nowMs &&
          [delegation.address, delegation.deputy].map(addressKey).includes(address),
      )
      .map((delegation) => addressKey(delegation.address)),
    'upload-link': models.contact.listLinkIds(address),
    assignment: keys.assignments,
    'own-certificate': keys.ownCertificates,
    certificate: keys.certificates,
    'openpgp-key': keys.openPgpKeys,
    'private-key': keys.privateKeys.map(({ facts }) => facts.keyId),
    profile: addressIf(models.partners.get(address).address !== null),
    'pdf-password': passwords,
    mailbox: addressIf(hasMailbox),
    'phone-number': addressIf(hasNumber),
    'list-row': models.directory
      .lists()
      .filter(({ directory, entries }) => directory === null && entries.has(entryKey(address)))
      .map(({ name }) => name),
  };
}

/** A subject whose data key seals a secret is included even if this gateway's vault does not have that key yet. */
async function listDataKeySubjects(
  { ledger }: LogPorts,
  address: string,
  { privateKeys }: PersonalKeys,
  isExternalUser: boolean,
): Promise<string[]> {
  const subjects = new Set(privateKeys.flatMap(({ facts }) => facts.secret?.subject ?? []));
  if (isExternalUser) subjects.add(`partner/${address}`);
  for (const subject of [`person/${address}`, `partner/${address}`]) {
    if (await ledger.vault.get(`data-key/${subject}`)) subjects.add(subject);
    for (const name of await ledger.vault.names(`data-key/${offlineSubject(subject, '')}`))
      subjects.add(name.slice('data-key/'.length));
  }
  return [...subjects];
}

async function findRetainedData(
  deps: PersonalDataDeps,
  address: string,
  keys: PersonalKeys,
  erasable: Erasable,
): Promise<RemainingData[]> {
  const { models } = deps;
  const remains: RemainingData[] = [];
  const addRemaining = (kind: RemainingKind, applies: boolean): void => {
    if (applies) remains.push({ kind, count: 0, names: [] });
  };
  const addCounted = (kind: RemainingKind, count: number, names: readonly string[] = []): void => {
    if (count > 0) remains.push({ kind, count, names });
  };
  const isCluster = (await deps.cluster.view()).mode !== 'single';
  const hasSecrets = erasable['data-key'] !== undefined;
  addRemaining('log', true);
  addRemaining('backups', true);
  addRemaining('traces', true);
  addRemaining('memory', hasSecrets);
  addRemaining('cluster', isCluster);
  const mayHavePdfCopies = models.webmail.hasServers() && 'pdf-password' in erasable;
  addRemaining('webmail-servers', erasable.mailbox !== undefined || mayHavePdfCopies);
  const hsmKeys = keys.privateKeys.filter(({ facts }) => facts.resident !== undefined);
  addCounted('hsm-key', hsmKeys.length, [...new Set(hsmKeys.flatMap(listHsmLocations))]);
  const exported = await countExported(deps, keys.privateKeys);
  addCounted('exported-key', Math.min(keys.privateKeys.length, exported + keys.counts.imported));
  addCounted('shared-key', keys.counts.shared);
  addCounted('blocked-key', keys.blocked.length);
  addCounted('foreign-certificate', keys.counts.foreign);
  addCounted(
    'external-revocation',
    listAwaitingRevocation(deps, models.externalIssuing.listByHolder(address)).length,
  );
  addCounted('partner-password', [...models.pdf.pairs()].filter(({ sender }) => sender === address).length);
  const directories = findRetainedLists(models, address);
  addCounted('directory', directories.length, directories);
  return remains;
}

function listHsmLocations({ facts }: OwnKey): string[] {
  const uris = Object.values(facts.resident ?? {});
  const parts = Object.values(facts.hsmParts ?? {}).map((id) => `pkcs11:id=${id};type=private`);
  if (parts.length > 0) return parts;
  return uris.length > 0 ? uris : [facts.keyId];
}

async function countExported({ ledger }: LogPorts, privateKeys: readonly OwnKey[]): Promise<number> {
  let exported = 0;
  for (const { facts } of privateKeys) {
    const events = await ledger.readStream(exportStream(facts.keyId));
    if (events.some(({ kind }) => kind === 'PrivateKeyExported')) exported += 1;
  }
  return exported;
}

/** The fingerprints of the certificates that an external CA has yet to revoke. */
function listAwaitingRevocation(deps: PersonalDataDeps, ordered: readonly OrderedCertificate[]): string[] {
  const { externalIssuing } = deps.models;
  return ordered
    .filter(({ autoRevoke, notAfter }) => autoRevoke && notAfter > deps.nowMs())
    .filter(({ sha256 }) => externalIssuing.getRevocation(sha256).status !== 'confirmed')
    .map(({ sha256 }) => sha256);
}

/** The lists of synchronised directories, and those in which the address is another entry's alias. */
function findRetainedLists({ directory }: ReadModels, address: string): string[] {
  const otherUsers = directory.findUsersByName(address).filter((name) => name !== entryKey(address));
  const retained = directory.lists().filter(({ directory: directoryKey, entries }) => {
    return (
      otherUsers.some((name) => entries.has(name)) ||
      (directoryKey !== null && entries.has(entryKey(address)))
    );
  });
  return retained.map(({ name }) => name);
}
