/**
 * Reads a directory and records what has changed: the lists that rules use, seats and client certificates.
 *
 * The first sync needs an operator's confirmation, and so does any that would remove more than the configured limit.
 */

import { Lock } from '#domain/kernel/lock.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import {
  clientCertificatesDecider,
  clientCertificatesStream,
  HOLDERS_MAX,
} from '#domain/users/client-certificates.ts';
import {
  DIRECTORIES_STREAM,
  type DirectoriesCommand,
  type DirectoryCondition,
  describeHalt,
  directoriesDecider,
  directoryKey,
  endsRule,
  isSameCondition,
  onlyNamesakes,
} from '#domain/users/directories.ts';
import { peopleListDecider, peopleListStream } from '#domain/users/people-list.ts';
import type { PlannedImport } from '#node/admin/features/users/directory/plan-import.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  awaitReadModels,
  perform,
  refusal,
  type ServiceDeps,
  throwRefusal,
  type Undated,
} from '#node/admin/server/api/service-deps.ts';
import type { FetchFailure } from '#node/platform/fetch/port.ts';
import { shrinkHeap } from '#node/platform/runtime/collect-garbage.ts';
import { appendWithRetry, type CommandMeta, metaForStep, toNewEvent } from '#node/storage/ledger/execute.ts';
import type { SyncPreview } from './directories-types.ts';
import type { ClientCertificatesPlan } from './plan-client-certificates.ts';
import { planSync, type SyncPlan } from './plan-sync.ts';
import { type PublishingDeps, publish } from './publishing.ts';
import { readEntries } from './read-entries.ts';
import { type BatchDeps, recordInBatches } from './record-in-batches.ts';
import { recordSeats } from './record-seats.ts';

export type SyncResult =
  | { readonly kind: 'done' | 'halted'; readonly preview: SyncPreview }
  | { readonly kind: 'silent'; readonly failure: FetchFailure };

export async function planned(
  deps: PublishingDeps,
  name: string,
): Promise<SyncPlan | { readonly failure: FetchFailure }> {
  const { directories } = deps.models;
  const directory = directories.named(name);
  if (directory === null) throw refusal('no-such-directory');
  const found = await readEntries(deps, directory.settings).catch(throwRefusal);
  if (found.kind !== 'ok') return { failure: found };
  await awaitReadModels(deps);
  return planSync(deps.models, directories.named(name) ?? directory, found, deps.nowMs());
}

/** `confirmed` means that an operator has reviewed the preview. */
export async function synchronise(
  deps: PublishingDeps,
  name: string,
  confirmed: boolean,
  by: Actor,
): Promise<SyncResult> {
  const plan = await planned(deps, name);
  if ('failure' in plan) return { kind: 'silent', failure: plan.failure };
  const { preview, people, groups, seats, certificates, publishing } = plan;
  if (!confirmed && !(preview.isStarted && preview.halts.length === 0)) return { kind: 'halted', preview };
  if (people.change.added.length > PART_ENTRIES) shrinkHeap(); // Frees the directory's entries before the lists grow.
  if (!preview.isStarted) await sendDirectoryCommand(deps, { type: 'StartDirectory', name }, by);
  const directory = directoryKey(name);
  const listed = new Set(
    certificates.changes.map(({ address }) => address).filter((item) => people.before.has(item)),
  );
  const recordHolders = (areListed: boolean): Promise<void> => {
    const changes = certificates.changes.filter(({ address }) => listed.has(address) === areListed);
    const meta = metaForStep(by, areListed ? 'listed' : 'new');
    const unknown = areListed ? [] : certificates.unknown;
    return recordClientCertificates(deps, directory, { unknown, changes }, meta).catch(throwRefusal);
  };
  // Record certificates at a new primary address before the list points there, so that no message finds the user
  // without them.
  await recordHolders(false);
  for (const list of groups ? [people, groups] : [people]) await importList(deps, directory, list, by);
  await recordHolders(true);
  if (seats) await recordSeats(deps, directory, seats.changes, by).catch(throwRefusal);
  const published = publishing && (await publish(deps, publishing, by));
  return { kind: 'done', preview: { ...preview, published } };
}

const PART_ENTRIES = 10_000; // The event log accepts 7.5 MB per append, which allows 750 bytes per entry.

/**
 * Imports in parts, since a directory cannot be split into several lists; removals go last. The list's stream is not
 * read again: the append expects the version that the read models have.
 */
async function importList(
  deps: ServiceDeps,
  directory: string,
  planned: PlannedImport,
  by: Actor,
): Promise<void> {
  const { change, preview } = planned;
  const { list, kind, size } = preview;
  const stream = peopleListStream(list);
  const all = [...change.added, ...change.changed];
  let state = deps.models.directory.list(list)?.state ?? peopleListDecider.zero;
  let { version } = planned;
  for (let from = 0; from < all.length || (from === 0 && change.gone.length > 0); from += PART_ENTRIES) {
    const isLast = from + PART_ENTRIES >= all.length;
    const command = {
      type: 'ImportPeopleList' as const,
      ...{ list, kind, version, size, directory, set: all.slice(from, from + PART_ENTRIES) },
      ...{ gone: isLast ? change.gone : [], losing: change.losing.length, confirmed: true, at: by.atMs },
    };
    const decision = peopleListDecider.decide(command, state);
    if (decision.kind === 'refused') throw refusal(decision.refusal);
    const meta = metaForStep(by, `${kind}|${from}`);
    const drafts = decision.events.map((event, n) => toNewEvent(peopleListDecider, stream, event, meta, n));
    await appendWithRetry(deps.ledger, drafts, { stream, version }).catch(throwRefusal);
    state = decision.events.reduce(peopleListDecider.evolve, state);
    version = state.version;
  }
  await awaitReadModels(deps);
}

export async function recordCondition(
  deps: ServiceDeps,
  name: string,
  condition: DirectoryCondition,
  by: Actor,
): Promise<void> {
  const known = deps.models.directories.named(name)?.condition;
  if (known && isSameCondition(known, condition)) return;
  await sendDirectoryCommand(deps, { type: 'TellDirectoryCondition', name, condition }, by);
}

/** Each command of a request needs its own request ID. */
export async function sendDirectoryCommand(
  deps: ServiceDeps,
  command: Undated<DirectoriesCommand>,
  by: Actor,
): Promise<void> {
  await perform(deps, directoriesDecider, DIRECTORIES_STREAM, command, metaForStep(by, command.type));
}

export function haltRefusal({ isStarted, halts }: SyncPreview): AdminRefusal {
  if (!isStarted && !endsRule(halts)) return new AdminRefusal('not-allowed', 'directories.firstSync');
  return new AdminRefusal(
    'not-allowed',
    onlyNamesakes(halts) ? 'directories.halted' : 'directories.removesTooMuch',
    {
      detail: halts.map(describeHalt).join('; '),
      advice: refusalText(endsRule(halts) ? 'directories.changeRuleFirst' : 'directories.confirmPreview'),
    },
  );
}

/** Records users' certificates from a directory: first the new certificates, then their holders. */
async function recordClientCertificates(
  deps: BatchDeps,
  directory: string,
  { unknown, changes }: Pick<ClientCertificatesPlan, 'unknown' | 'changes'>,
  meta: CommandMeta,
): Promise<void> {
  const { certificates, directories } = deps.models;
  const at = meta.atMs;
  const metaFor = (what: string): CommandMeta => metaForStep(meta, what);
  await recordInBatches(deps, unknown, metaFor('certificates'), (facts, changeMeta, first) => {
    const keyKnownFor = certificates.addressesOfKey(facts.publicKeySha256);
    const decision = certificateDecider.decide(
      { type: 'ImportCertificate', ...facts, origin: 'directory', keyKnownFor, at },
      certificates.get(facts.sha256) ?? certificateDecider.zero,
    );
    if (decision.kind === 'refused') return []; // A concurrent change; the next sync will see it.
    const stream = certificateStream(facts.sha256);
    return decision.events.map((event, n) =>
      toNewEvent(certificateDecider, stream, event, changeMeta, first + n),
    );
  });
  const batches = Array.from({ length: Math.ceil(changes.length / HOLDERS_MAX) }, (_, n) =>
    changes.slice(n * HOLDERS_MAX, (n + 1) * HOLDERS_MAX),
  );
  await recordInBatches(deps, batches, metaFor('holders'), (holders, changeMeta, first) => {
    const command = { type: 'RecordClientCertificates', holders, at } as const;
    const decision = clientCertificatesDecider.decide(command, null);
    if (decision.kind === 'refused' || directories.named(directory) === null) return [];
    const stream = clientCertificatesStream(directory);
    return decision.events.map((event, n) =>
      toNewEvent(clientCertificatesDecider, stream, event, changeMeta, first + n),
    );
  });
}

/** Tracks when this gateway last read each directory, and serialises reads because a large one uses a lot of memory. */
export interface Readings {
  enqueue<T>(read: () => Promise<T>): Promise<T>;
  note(name: string, atMs: number): void;
  /** Null if it has not been read since the process started. */
  lastMs(name: string): number | null;
}

export function readings(): Readings {
  const last = new Map<string, number>();
  const lock = new Lock();
  return {
    enqueue: (read) => lock.run(read),
    note: (name, atMs) => void last.set(name.toLowerCase(), atMs),
    lastMs: (name) => last.get(name.toLowerCase()) ?? null,
  };
}
