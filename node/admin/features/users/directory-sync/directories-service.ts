/** Directories that the gateway reads by itself, from the read models; changes by their deciders, passwords by way of `keys`. */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type DirectorySettings, directoryKey } from '#domain/users/directories.ts';
import { causeOf } from '#node/admin/features/users/directory/read-server.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal, unavailable } from '#node/admin/server/api/service-deps.ts';
import type { DirectoriesPort } from './directories-types.ts';
import { isStale } from './directory-problems.ts';
import { conditionAfter } from './publishing.ts';
import type { Readings } from './readings.ts';
import { haltRefusal, planned, type SyncParts, synchronise, tell, tellCondition } from './synchronise.ts';
import { testServers } from './test-servers.ts';

interface Parts extends SyncParts {
  readonly readings: Readings;
}

export function directoriesPort(parts: Parts): DirectoriesPort {
  const { models, keys, readings, nowMs } = parts;

  async function sealed(settings: DirectorySettings): Promise<DirectorySettings> {
    if (settings.user === null) return settings;
    const { dn, password } = settings.user;
    const data = Buffer.from(password, 'utf8');
    const token =
      password === ''
        ? knownPassword(settings)
        : await keys.sealToken({ purpose: 'server-password', data }).catch((error: Error) => {
            throw unavailable(error);
          });
    return { ...settings, user: { dn, password: token } };
  }

  /** A password is never sent to another server than those that it was typed for, nor in another way. */
  function knownPassword({ name, servers, follow, startTls, authority }: DirectorySettings): string {
    const known = models.directories.named(name)?.settings;
    const isSame = known?.startTls === startTls && known.authority === authority;
    const isWithin = (some: readonly string[], all: readonly string[]) =>
      some.every((one) => all.includes(one));
    if (known?.user && isSame && isWithin(servers, known.servers) && isWithin(follow, known.follow))
      return known.user.password;
    throw new AdminRefusal(
      'malformed',
      'Enter the password of the user, too (--password-file): it is only sent to the servers, and in the way, that it was given for.',
    );
  }

  async function tellSilence(name: string, detail: string, by: Actor): Promise<void> {
    const known = models.directories.named(name);
    if (!known?.isStarted) return;
    // Another gateway of the cluster may have read it since this one did.
    const since = Math.max(readings.lastMs(name) ?? 0, nowMs() - known.settings.everyMinutes * MINUTE_MS);
    await tellCondition(parts, name, { kind: 'silent', since, why: detail.slice(0, 500) }, by);
  }

  return {
    async list() {
      const seats = new Map<string, number>();
      for (const { link } of models.people.people())
        if (link) seats.set(link.directory, (seats.get(link.directory) ?? 0) + 1);
      return models.directories.all().map((directory) => {
        const { settings, isStarted, condition } = directory;
        const { name, user } = settings;
        return {
          settings: { ...settings, user: user && { dn: user.dn, password: '' } },
          ...{ isStarted, condition, isStale: isStale(directory, nowMs()) },
          ...{
            seats: seats.get(directoryKey(name)) ?? 0,
            readAtMs: parts.past ? null : readings.lastMs(name),
          },
        };
      });
    },
    async set({ settings }, by) {
      const isByTls = settings.startTls || settings.servers.every((one) => one.startsWith('ldaps:'));
      if (settings.publishes !== 'no' && !(settings.user && isByTls))
        throw new AdminRefusal(
          'malformed',
          'Certificates are published only with a user, and by ldaps:// or StartTLS.',
        );
      await tell(parts, { type: 'SetDirectory', settings: await sealed(settings), at: by.atMs }, by);
    },
    async remove({ name }, by) {
      if (models.directories.named(name) === null) throw refusal('no-such-directory');
      await tell(parts, { type: 'RemoveDirectory', name, at: by.atMs }, by);
    },
    test: async ({ settings }) => testServers(parts, await sealed(settings)),
    async preview({ name }) {
      const plan = await readings.inTurn(() => planned(parts, name));
      if ('failure' in plan) throw silence(causeOf(plan.failure));
      return plan.preview;
    },
    sync: ({ name, confirmed }, by) =>
      readings.inTurn(async () => {
        const end = await synchronise(parts, name, confirmed, by);
        if (end.kind === 'silent') {
          await tellSilence(name, causeOf(end.failure), by);
          throw silence(causeOf(end.failure));
        }
        if (end.kind === 'halted') {
          const { isStarted, halts: reasons } = end.preview;
          if (isStarted) await tellCondition(parts, name, { kind: 'halted', reasons }, by);
          throw haltRefusal(end.preview);
        }
        readings.note(name, nowMs());
        await tellCondition(parts, name, conditionAfter(end.preview), by);
        return end.preview;
      }),
  };
}

const silence = (detail: string): AdminRefusal =>
  new AdminRefusal('unavailable', `The directory gave no answer. ${detail}`);
