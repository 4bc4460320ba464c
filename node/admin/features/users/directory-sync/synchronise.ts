/**
 * Reads a directory and records what has changed: the lists that rules use, seats and client certificates.
 *
 * The first sync needs an operator's confirmation, and so does any that would remove more than the configured limit.
 */

import { Lock } from '#domain/kernel/lock.ts';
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
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  awaitReadModels,
  perform,
  type ServiceDeps,
  type WithOptionalTime,
} from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { FetchFailure } from '#node/platform/fetch/port.ts';
import { shrinkHeap } from '#node/platform/runtime/collect-garbage.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { SyncPreview } from './directories-types.ts';
import { withNameColumns } from './name-attributes.ts';
import { planSync, type SyncPlan } from './plan-sync.ts';
import { type PublishingDeps, publishCertificates } from './publishing.ts';
import { readEntries } from './read-entries.ts';
import { recordClientCertificates } from './record-client-certificates.ts';
import { ENTRIES_PER_APPEND, recordList } from './record-list.ts';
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
  for (const list of groups ? [users, groups] : [users]) await recordList(deps, directory, list, actor);
  await recordHolders('listed');
  if (seats) await recordSeats(deps, directory, seats.changes, actor).catch(throwRefusal);
  const published = publishing && (await publishCertificates(deps, publishing, actor));
  return { kind: 'done', preview: { ...preview, published } };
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
