/** The directory service of `web` in this process, reading from an LDAP server on loopback. */
import assert from 'node:assert/strict';
import { directorySchema } from '#domain/users/directories.ts';
import { directoriesService } from '#node/admin/features/users/directory-sync/directories-service.ts';
import { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { searchDirectory } from '#node/platform/fetch/directory.ts';
import type { DirectorySearch } from '#node/platform/fetch/port.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';

/** `rewrite` may change each search before it is sent. */
export async function ldapDirectory(settings: object, rewrite = (search: DirectorySearch) => search) {
  const stage = await realParts();
  const fetch = {
    modifyDirectory: () => assert.fail('nothing is written here'),
    exchange: () => assert.fail('only LDAP is used here'),
    searchDirectory: (search: DirectorySearch) =>
      searchDirectory(rewrite(search), parseAllowedRanges(['127.0.0.0/8'])),
  };
  const directories = directoriesService({ ...stage.parts, fetch, readScheduler: createReadScheduler() });
  await directories.set(
    { settings: directorySchema.parse({ name: 'x', ...settings }) },
    stage.asActor('cli'),
  );
  return {
    models: stage.parts.models,
    sync: () => directories.sync({ name: 'x', confirmed: true }, stage.asActor('cli')),
    [Symbol.asyncDispose]: () => stage.stop(),
  };
}
