/** Everything that is held about one address: what an erasure takes, and what it has to leave. docs/operations/erasure.md says why. */
import { addressKey } from '#domain/formats/address/address.ts';
import { exportStream } from '#domain/pki/keys/key-export.ts';
import type { Erasable, ErasedKind, Remaining, RemainingKind } from '#domain/users/erasure/erasure.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { KEPT_DAYS_MAX } from '#node/platform/config/kept-days.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type PersonalKeys, personalKeys } from './personal-keys.ts';

export interface FindDeps extends ServiceDeps {
  readonly cluster: Pick<ClusterClient, 'view'>;
  readonly nowMs: () => number;
}

export interface PersonalData {
  readonly goes: Erasable;
  readonly remains: readonly Remaining[];
}

/** `address`: its `addressKey`. */
export async function findPersonalData(deps: FindDeps, address: string): Promise<PersonalData> {
  const { models } = deps;
  const keys = personalKeys(models, address);
  const person = models.people.stateOf(address);
  const hasSeat =
    person.status === 'enrolled' || (person.status === 'removed' && person.retired !== undefined);
  const passwords = [...models.pdf.pairs()]
    .filter(({ recipient }) => recipient === address)
    .flatMap(({ sender, passwords: all }) => all.map(({ version }) => `${version} ${sender}`));
  const hasMailbox = models.webmail.account(address).opened > 0;
  const only = (holds: boolean): string[] => (holds ? [address] : []);
  const all: Record<ErasedKind, readonly string[]> = {
    seat: only(hasSeat),
    request: only(models.externalIssuing.requestOf(address).status !== 'none'),
    deputy: [...models.deputies.all()]
      .filter(
        (item) => item.until > deps.nowMs() && [item.address, item.deputy].map(addressKey).includes(address),
      )
      .map((item) => addressKey(item.address)),
    assignment: keys.assignments,
    'own-certificate': keys.ownCertificates,
    certificate: keys.certificates,
    'openpgp-key': keys.openPgpKeys,
    'private-key': keys.privateKeys.map(({ facts }) => facts.keyId),
    profile: only(models.partners.ofAddress(address).address !== null),
    'pdf-password': passwords,
    mailbox: only(hasMailbox),
    'list-row': models.directory
      .lists()
      .filter(({ directory, entries }) => directory === null && entries.has(entryKey(address)))
      .map(({ name }) => name),
    'data-key': await subjectsOf(deps, address, keys, passwords.length > 0 || hasMailbox),
  };
  const goes = Object.fromEntries(Object.entries(all).filter(([, ids]) => ids.length > 0));
  return { goes, remains: await remainsOf(deps, address, keys, goes) };
}

/** Those that seal something count also when this gateway's vault does not have them yet. */
async function subjectsOf(
  { ledger }: ServiceDeps,
  address: string,
  { privateKeys }: PersonalKeys,
  isPartner: boolean,
): Promise<string[]> {
  const subjects = new Set(privateKeys.flatMap(({ facts }) => facts.secret?.subject ?? []));
  if (isPartner) subjects.add(`partner/${address}`);
  for (const subject of [`person/${address}`, `partner/${address}`])
    if (await ledger.vault.get(`data-key/${subject}`)) subjects.add(subject);
  return [...subjects];
}

async function remainsOf(
  deps: FindDeps,
  address: string,
  keys: PersonalKeys,
  goes: Erasable,
): Promise<Remaining[]> {
  const { models, settings, ledger } = deps;
  const remains: Remaining[] = [];
  const addRemaining = (kind: RemainingKind, holds: boolean): void =>
    void (holds && remains.push({ kind, count: 0, names: [] }));
  const counted = (kind: RemainingKind, count: number, names: readonly string[] = []): void =>
    void (count > 0 && remains.push({ kind, count, names }));
  const isCluster = (await deps.cluster.view()).mode !== 'single';
  const hasSecrets = goes['data-key'] !== undefined;
  addRemaining('log', true);
  addRemaining('backups', true);
  // Each gateway of a cluster has its own settings; none may be longer.
  counted('traces', isCluster ? KEPT_DAYS_MAX : settings.protect.tracesKeptDays);
  counted('decisions', isCluster ? KEPT_DAYS_MAX : settings.protect.decisionsKeptDays);
  addRemaining('memory', hasSecrets);
  addRemaining('cluster', isCluster && hasSecrets);
  addRemaining(
    'webmail-servers',
    goes.mailbox !== undefined || (models.webmail.hasServers() && 'pdf-password' in goes),
  );
  addRemaining('mailbox-lock', goes.mailbox !== undefined);
  const resident = keys.privateKeys.filter(({ facts }) => facts.resident !== undefined);
  const places = resident.flatMap(({ facts }) => {
    const uris = Object.values(facts.resident ?? {});
    return uris.length > 0 ? uris : [facts.keyId];
  });
  counted('hsm-key', resident.length, [...new Set(places)]);
  let exported = 0;
  for (const { facts } of keys.privateKeys) {
    const events = await ledger.readStream(exportStream(facts.keyId));
    if (events.some(({ kind }) => kind === 'PrivateKeyExported')) exported += 1;
  }
  counted('exported-key', Math.min(keys.privateKeys.length, exported + keys.counts.imported));
  counted('shared-key', keys.counts.shared);
  counted('blocked-key', keys.counts.blocked);
  counted('foreign-certificate', keys.counts.foreign);
  counted('partner-password', [...models.pdf.pairs()].filter(({ sender }) => sender === address).length);
  const directories = listsThatStay(models, address);
  counted('directory', directories.length, directories);
  addRemaining('rules', isInRules(models, address));
  return remains;
}

/** Those of connected directories, and those in which it is a second address of another row. */
function listsThatStay({ directory }: ReadModels, address: string): string[] {
  const others = directory.peopleNamed(address).filter((name) => name !== entryKey(address));
  const stays = directory.lists().filter(({ directory: from, entries }) => {
    return others.some((name) => entries.has(name)) || (from !== null && entries.has(entryKey(address)));
  });
  return stays.map(({ name }) => name);
}

function isInRules({ policy, organisations }: ReadModels, address: string): boolean {
  const records = [policy, ...organisations.names().map((name) => policy.of(name))];
  const books = records.flatMap(({ published, draft }) => [published?.book, draft?.book]);
  return JSON.stringify(books).toLowerCase().includes(JSON.stringify(address));
}
