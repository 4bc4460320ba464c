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
  breaksRule,
  DIRECTORIES_STREAM,
  type DirectoriesCommand,
  type DirectoryCondition,
  describeHalt,
  directoriesDecider,
  directoryKey,
  hasOnlyNameClashes,
  isSameCondition,
} from '#domain/users/directories.ts';
import { userListDecider, userListStream } from '#domain/users/user-list.ts';
import type { PlannedImport } from '#node/admin/features/users/directory/plan-import.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  awaitReadModels,
  perform,
  refusal,
  type ServiceDeps,
  throwRefusal,
  type WithOptionalTime,
} from '#node/admin/server/api/service-deps.ts';
import type { FetchFailure } from '#node/platform/fetch/port.ts';
import { shrinkHeap } from '#node/platform/runtime/collect-garbage.ts';
import { appendWithRetry, type CommandMeta, metaForStep, toNewEvent } from '#node/storage/ledger/execute.ts';
import type { SyncPreview } from './directories-types.ts';
import { withNameColumns } from './name-attributes.ts';
import type { ClientCertificatesPlan } from './plan-client-certificates.ts';
import { planSync, type SyncPlan } from './plan-sync.ts';
import { type PublishingDeps, publishCertificates } from './publishing.ts';
import { readEntries } from './read-entries.ts';
import { type BatchDeps, recordInBatches } from './record-in-batches.ts';
import { recordSeats } from './record-seats.ts';

export type SyncResult =
  | { readonly kind: 'done' | 'halted'; readonly preview: SyncPreview }
  | { readonly kind: 'unreachable'; readonly failure: FetchFailure };

export async function loadSyncPlan(
  deps: PublishingDeps,
  name: string,
): Promise<SyncPlan | { readonly failure: FetchFailure }> {
  const { directories } = deps.models;
  const directory = directories.find(name);
  if (directory === null) throw refusal('no-such-directory');
  const contents = await readEntries(deps, withNameColumns(directory.settings, deps.models)).catch(
    throwRefusal,
  );
  if (contents.kind !== 'ok') return { failure: contents };
  await awaitReadModels(deps);
  return planSync(deps.models, directories.find(name) ?? directory, contents, deps.nowMs());
}

/** `confirmed` means that an operator has reviewed the preview. */
export async function synchronise(
  deps: PublishingDeps,
  name: string,
  confirmed: boolean,
  actor: Actor,
): Promise<SyncResult> {
  const plan = await loadSyncPlan(deps, name);
  if ('failure' in plan) return { kind: 'unreachable', failure: plan.failure };
  const { preview, users, groups, seats, certificates, publishing } = plan;
  if (!confirmed && !(preview.isStarted && preview.halts.length === 0)) return { kind: 'halted', preview };
  if (users.change.added.length > ENTRIES_PER_APPEND) shrinkHeap(); // Frees the directory's entries before the lists grow.
  if (!preview.isStarted) await sendDirectoryCommand(deps, { type: 'StartDirectory', name }, actor);
  const directory = directoryKey(name);
  const existingUsers = new Set(
    certificates.changes.map(({ address }) => address).filter((address) => users.before.has(address)),
  );
  const recordHolders = (step: 'new' | 'listed'): Promise<void> => {
    const changes = certificates.changes.filter(
      ({ address }) => existingUsers.has(address) === (step === 'listed'),
    );
    const meta = metaForStep(actor, step);
    const newCertificates = step === 'new' ? certificates.newCertificates : [];
    return recordClientCertificates(deps, directory, { newCertificates, changes }, meta).catch(throwRefusal);
  };
  // Record certificates at a new primary address before the list points there, so that no message finds the user
  // without them.
  await recordHolders('new');
  for (const list of groups ? [users, groups] : [users]) await importList(deps, directory, list, actor);
  await recordHolders('listed');
  if (seats) await recordSeats(deps, directory, seats.changes, actor).catch(throwRefusal);
  const published = publishing && (await publishCertificates(deps, publishing, actor));
  return { kind: 'done', preview: { ...preview, published } };
}

const ENTRIES_PER_APPEND = 10_000; // The event log accepts 7.5 MB per append, which allows 750 bytes per entry.

/**
 * Imports in parts, since a directory cannot be split into several lists; removals go last. The list's stream is not
 * read again: the append expects the version that the read models have.
 */
async function importList(
  deps: ServiceDeps,
  directory: string,
  plannedImport: PlannedImport,
  actor: Actor,
): Promise<void> {
  const { change, preview } = plannedImport;
  const { list, kind, size } = preview;
  const stream = userListStream(list);
  const upserts = [...change.added, ...change.changed];
  let state = deps.models.directory.list(list)?.state ?? userListDecider.initialState;
  let { version } = plannedImport;
  for (
    let offset = 0;
    offset < upserts.length || (offset === 0 && change.gone.length > 0);
    offset += ENTRIES_PER_APPEND
  ) {
    const isLast = offset + ENTRIES_PER_APPEND >= upserts.length;
    const command = {
      type: 'ImportUserList' as const,
      list,
      kind,
      version,
      size,
      directory,
      set: upserts.slice(offset, offset + ENTRIES_PER_APPEND),
      gone: isLast ? change.gone : [],
      losing: change.losing.length,
      confirmed: true,
      at: actor.atMs,
    };
    const decision = userListDecider.decide(command, state);
    if (decision.kind === 'refused') throw refusal(decision.refusal);
    const meta = metaForStep(actor, `${kind}|${offset}`);
    const drafts = decision.events.map((event, index) =>
      toNewEvent(userListDecider, stream, event, meta, index),
    );
    await appendWithRetry(deps.ledger, drafts, { stream, version }).catch(throwRefusal);
    state = decision.events.reduce(userListDecider.evolve, state);
    version = state.version;
  }
  await awaitReadModels(deps);
}

export async function recordCondition(
  deps: ServiceDeps,
  name: string,
  condition: DirectoryCondition,
  actor: Actor,
): Promise<void> {
  const current = deps.models.directories.find(name)?.condition;
  if (current && isSameCondition(current, condition)) return;
  await sendDirectoryCommand(deps, { type: 'TellDirectoryCondition', name, condition }, actor);
}

/** Each command of a request needs its own request ID. */
export async function sendDirectoryCommand(
  deps: ServiceDeps,
  command: WithOptionalTime<DirectoriesCommand>,
  actor: Actor,
): Promise<void> {
  await perform(deps, directoriesDecider, DIRECTORIES_STREAM, command, metaForStep(actor, command.type));
}

export function haltRefusal({ isStarted, halts }: SyncPreview): AdminRefusal {
  if (!isStarted && !breaksRule(halts)) return new AdminRefusal('not-allowed', 'directories.firstSync');
  return new AdminRefusal(
    'not-allowed',
    hasOnlyNameClashes(halts) ? 'directories.halted' : 'directories.removesTooMuch',
    {
      detail: halts.map(describeHalt).join('; '),
      advice: refusalText(breaksRule(halts) ? 'directories.changeRuleFirst' : 'directories.confirmPreview'),
    },
  );
}

/** Records users' certificates from a directory: first the new certificates, then their holders. */
async function recordClientCertificates(
  deps: BatchDeps,
  directory: string,
  { newCertificates, changes }: Pick<ClientCertificatesPlan, 'newCertificates' | 'changes'>,
  meta: CommandMeta,
): Promise<void> {
  const { certificates, directories } = deps.models;
  const at = meta.atMs;
  const stepMeta = (step: string): CommandMeta => metaForStep(meta, step);
  await recordInBatches(deps, newCertificates, stepMeta('certificates'), (facts, changeMeta, firstIndex) => {
    const keyKnownFor = certificates.listAddressesByKey(facts.publicKeySha256);
    const decision = certificateDecider.decide(
      { type: 'ImportCertificate', ...facts, origin: 'directory', keyKnownFor, at },
      certificates.get(facts.sha256) ?? certificateDecider.initialState,
    );
    if (decision.kind === 'refused') return []; // A concurrent change; the next sync will see it.
    const stream = certificateStream(facts.sha256);
    return decision.events.map((event, index) =>
      toNewEvent(certificateDecider, stream, event, changeMeta, firstIndex + index),
    );
  });
  const batches = Array.from({ length: Math.ceil(changes.length / HOLDERS_MAX) }, (_, index) =>
    changes.slice(index * HOLDERS_MAX, (index + 1) * HOLDERS_MAX),
  );
  await recordInBatches(deps, batches, stepMeta('holders'), (holders, changeMeta, firstIndex) => {
    const command = { type: 'RecordClientCertificates', holders, at } as const;
    const decision = clientCertificatesDecider.decide(command, null);
    if (decision.kind === 'refused' || directories.find(directory) === null) return [];
    const stream = clientCertificatesStream(directory);
    return decision.events.map((event, index) =>
      toNewEvent(clientCertificatesDecider, stream, event, changeMeta, firstIndex + index),
    );
  });
}

/** Tracks when this gateway last read each directory, and serialises reads because a large one uses a lot of memory. */
export interface ReadScheduler {
  enqueue<T>(read: () => Promise<T>): Promise<T>;
  recordRead(name: string, atMs: number): void;
  /** Null if it has not been read since the process started. */
  lastReadAtMs(name: string): number | null;
}

export function createReadScheduler(): ReadScheduler {
  const lastRead = new Map<string, number>();
  const lock = new Lock();
  return {
    enqueue: (read) => lock.run(read),
    recordRead(name, atMs) {
      lastRead.set(name.toLowerCase(), atMs);
    },
    lastReadAtMs: (name) => lastRead.get(name.toLowerCase()) ?? null,
  };
}
