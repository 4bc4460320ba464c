/**
 * Reads synchronised directories from the read models and changes them through their deciders. Passwords are encrypted
 * by `keys`.
 */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type CloudDirectory, endpointsOf } from '#domain/users/cloud-directory.ts';
import { type DirectorySettings, directoryKey } from '#domain/users/directories.ts';
import { causeOf } from '#node/admin/features/users/directory/read-server.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import { refusal, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import type { FetchFailure } from '#node/platform/fetch/port.ts';
import { CloudFailure } from './cloud/cloud-api.ts';
import { checkSecret } from './cloud/credentials.ts';
import type { DirectoryRow, SyncPreview } from './directories-types.ts';
import { isStale } from './directory-problems.ts';
import { conditionAfter, type PublishingDeps } from './publishing.ts';
import type { Readings } from './synchronise.ts';
import { haltRefusal, planned, recordCondition, sendDirectoryCommand, synchronise } from './synchronise.ts';
import { testServers } from './test-servers.ts';

interface Deps extends PublishingDeps {
  readonly readings: Readings;
}

export type DirectoriesService = ReturnType<typeof directoriesService>;

export function directoriesService(deps: Deps) {
  const { models, keys, readings, nowMs } = deps;

  async function withSealedPassword(settings: DirectorySettings): Promise<DirectorySettings> {
    if (settings.cloud) return { ...settings, cloud: await withSealedSecret(settings.cloud, settings) };
    if (settings.user === null) return settings;
    const { dn, password } = settings.user;
    const token =
      password === '' ? knownPassword(settings) : await sealPassword(keys, password).catch(throwRefusal);
    return { ...settings, user: { dn, password: token } };
  }

  /** A stored secret is reused only for the endpoints that it was entered for. */
  async function withSealedSecret(cloud: CloudDirectory, { name, authority }: DirectorySettings) {
    if (cloud.secret !== '') {
      const expiresOn = expiryOf(cloud);
      return { ...cloud, expiresOn, secret: await sealPassword(keys, cloud.secret).catch(throwRefusal) };
    }
    const known = models.directories.named(name)?.settings;
    const target = (one: CloudDirectory): string => JSON.stringify([one.provider, endpointsOf(one)]);
    if (known?.cloud && known.authority === authority && target(known.cloud) === target(cloud))
      return { ...cloud, secret: known.cloud.secret };
    throw new AdminRefusal('malformed', 'directories.secretMissing');
  }

  /** A stored password is reused only for the servers and connection settings that it was entered for. */
  function knownPassword({ name, servers, follow, startTls, authority }: DirectorySettings): string {
    const known = models.directories.named(name)?.settings;
    const isSame = known?.startTls === startTls && known.authority === authority;
    const isWithin = (some: readonly string[], all: readonly string[]) =>
      some.every((item) => all.includes(item));
    if (known?.user && isSame && isWithin(servers, known.servers) && isWithin(follow, known.follow))
      return known.user.password;
    throw new AdminRefusal('malformed', 'directories.passwordMissing');
  }

  /** A cloud directory usually does respond, with a refusal. */
  function unreachable(name: string, failure: FetchFailure): AdminRefusal {
    const isCloud = models.directories.named(name)?.settings.cloud !== undefined;
    return new AdminRefusal('unavailable', isCloud ? 'directories.unreadable' : 'directories.notResponding', {
      cause: causeOf(failure),
    });
  }

  async function recordUnreachable(name: string, detail: string, by: Actor): Promise<void> {
    const known = models.directories.named(name);
    if (!known?.isStarted) return;
    // Another gateway may have synchronised it more recently than this one.
    const since = Math.max(readings.lastMs(name) ?? 0, nowMs() - known.settings.everyMinutes * MINUTE_MS);
    await recordCondition(deps, name, { kind: 'silent', since, why: detail.slice(0, 500) }, by);
  }

  return {
    async list(): Promise<readonly DirectoryRow[]> {
      const seats = new Map<string, number>();
      for (const { link } of models.people.people())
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
          ...{ isStarted, condition, isStale: isStale(directory, nowMs()) },
          seats: seats.get(directoryKey(name)) ?? 0,
          readAtMs: deps.past ? null : readings.lastMs(name),
        };
      });
    },
    /** The password or secret is in plaintext. An empty one keeps this directory's stored one, for the same servers. */
    async set({ settings }: { settings: DirectorySettings }, by: Actor) {
      const usesTls = settings.startTls || settings.servers.every((item) => item.startsWith('ldaps:'));
      if (settings.publishes !== 'no' && !(settings.user && usesTls))
        throw new AdminRefusal('malformed', 'directories.publishingNeedsTls');
      const sealed = await withSealedPassword(settings);
      await sendDirectoryCommand(deps, { type: 'SetDirectory', settings: sealed }, by);
    },
    /** Its lists, users and seats are kept. */
    async remove({ name }: { name: string }, by: Actor) {
      if (models.directories.named(name) === null) throw refusal('no-such-directory');
      await sendDirectoryCommand(deps, { type: 'RemoveDirectory', name }, by);
    },
    /** Records nothing. The directory need not be saved yet. */
    test: async ({ settings }: { settings: DirectorySettings }) =>
      testServers(deps, await withSealedPassword(settings)),
    async preview({ name }: { name: string }): Promise<SyncPreview> {
      const plan = await readings.enqueue(() => planned(deps, name));
      if ('failure' in plan) throw unreachable(name, plan.failure);
      return plan.preview;
    },
    /** `confirmed` means that the operator has reviewed the preview. It is required for the first sync and after a halt. */
    sync: ({ name, confirmed }: { name: string; confirmed: boolean }, by: Actor): Promise<SyncPreview> =>
      readings.enqueue(async () => {
        const result = await synchronise(deps, name, confirmed, by);
        if (result.kind === 'silent') {
          await recordUnreachable(name, causeOf(result.failure).message, by);
          throw unreachable(name, result.failure);
        }
        if (result.kind === 'halted') {
          const { isStarted, halts: reasons } = result.preview;
          if (isStarted) await recordCondition(deps, name, { kind: 'halted', reasons }, by);
          throw haltRefusal(result.preview);
        }
        readings.note(name, nowMs());
        await recordCondition(deps, name, conditionAfter(result.preview), by);
        return result.preview;
      }),
  };
}

function expiryOf(cloud: CloudDirectory): string | null {
  try {
    return checkSecret(cloud);
  } catch (error) {
    throw error instanceof CloudFailure ? new AdminRefusal('malformed', quotedText(error)) : error;
  }
}
