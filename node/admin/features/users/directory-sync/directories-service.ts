/** Reads synchronised directories from the read models and changes them through their deciders. */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type DirectorySettings, directoryKey } from '#domain/users/directories.ts';
import { describeDirectoryFailure } from '#node/admin/features/users/directory/read-server.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import type { FetchFailure } from '#node/platform/fetch/port.ts';
import type { DirectoryRow, SyncPreview } from './directories-types.ts';
import { isStale } from './directory-problems.ts';
import { CONDITION_CHARS_MAX, conditionAfterSync, type PublishingDeps } from './publishing.ts';
import { withSealedPassword } from './seal-secrets.ts';
import {
  haltRefusal,
  loadSyncPlan,
  type ReadScheduler,
  recordCondition,
  sendDirectoryCommand,
  synchronise,
} from './synchronise.ts';
import { testServers } from './test-servers.ts';

interface Deps extends PublishingDeps {
  readonly readScheduler: ReadScheduler;
}

export type DirectoriesService = ReturnType<typeof directoriesService>;

export function directoriesService(deps: Deps) {
  const { models, readScheduler, nowMs } = deps;

  /** A cloud directory is reported as unreadable, because it usually responds with an error. */
  function unreachableError(name: string, failure: FetchFailure): AdminRefusal {
    const isCloud = models.directories.find(name)?.settings.cloud !== undefined;
    return new AdminRefusal('unavailable', isCloud ? 'directories.unreadable' : 'directories.notResponding', {
      cause: describeDirectoryFailure(failure),
    });
  }

  async function recordUnreachable(name: string, detail: string, actor: Actor): Promise<void> {
    const stored = models.directories.find(name);
    if (!stored?.isStarted) return;
    // Another gateway may have synchronised it more recently than this one.
    const since = Math.max(
      readScheduler.lastReadAtMs(name) ?? 0,
      nowMs() - stored.settings.everyMinutes * MINUTE_MS,
    );
    await recordCondition(
      deps,
      name,
      { kind: 'silent', since, why: detail.slice(0, CONDITION_CHARS_MAX) },
      actor,
    );
  }

  return {
    async list(): Promise<readonly DirectoryRow[]> {
      const seats = new Map<string, number>();
      for (const { link } of models.users.listEnrolledUsers())
        if (link) seats.set(link.directory, (seats.get(link.directory) ?? 0) + 1);
      return models.directories.all().map((directory) => {
        const { settings, isStarted, condition } = directory;
        const { name, user, cloud } = settings;
        return {
          settings: {
            ...settings,
            user: user && { dn: user.dn, password: '' },
            ...(cloud && { cloud: { ...cloud, secret: '' } }),
          },
          isStarted,
          condition,
          isStale: isStale(directory, nowMs()),
          seats: seats.get(directoryKey(name)) ?? 0,
          readAtMs: deps.pastView ? null : readScheduler.lastReadAtMs(name),
        };
      });
    },
    /** The password or secret is in plaintext. An empty one keeps this directory's stored one, for the same servers. */
    async set({ settings }: { settings: DirectorySettings }, actor: Actor) {
      const usesTls = settings.startTls || settings.servers.every((server) => server.startsWith('ldaps:'));
      if (settings.publishes !== 'no' && !(settings.user && usesTls))
        throw new AdminRefusal('malformed', 'directories.publishingNeedsTls');
      const sealed = await withSealedPassword(deps, settings);
      await sendDirectoryCommand(deps, { type: 'SetDirectory', settings: sealed }, actor);
    },
    /** Its lists, users and seats are kept. */
    async remove({ name }: { name: string }, actor: Actor) {
      if (models.directories.find(name) === null) throw refusal('no-such-directory');
      await sendDirectoryCommand(deps, { type: 'RemoveDirectory', name }, actor);
    },
    /** Records nothing. The directory need not be saved yet. */
    test: async ({ settings }: { settings: DirectorySettings }) =>
      testServers(deps, await withSealedPassword(deps, settings)),
    async preview({ name }: { name: string }): Promise<SyncPreview> {
      const plan = await readScheduler.enqueue(() => loadSyncPlan(deps, name));
      if ('failure' in plan) throw unreachableError(name, plan.failure);
      return plan.preview;
    },
    /** `confirmed` means that the operator has reviewed the preview. It is required for the first sync and after a halt. */
    sync: ({ name, confirmed }: { name: string; confirmed: boolean }, actor: Actor): Promise<SyncPreview> =>
      readScheduler.enqueue(async () => {
        const result = await synchronise(deps, name, confirmed, actor);
        if (result.kind === 'unreachable') {
          await recordUnreachable(name, describeDirectoryFailure(result.failure).message, actor);
          throw unreachableError(name, result.failure);
        }
        if (result.kind === 'halted') {
          const { isStarted, halts: reasons } = result.preview;
          if (isStarted) await recordCondition(deps, name, { kind: 'halted', reasons }, actor);
          throw haltRefusal(result.preview);
        }
        readScheduler.recordRead(name, nowMs());
        await recordCondition(deps, name, conditionAfterSync(result.preview), actor);
        return result.preview;
      }),
  };
}
