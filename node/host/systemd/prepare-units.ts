/**
 * `sealgate rights`: runs as root before the Debian package's services start. Its paths are fixed, because `web` can
 * write the settings.
 */
import { spawnSync } from 'node:child_process';
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { findEtcdPid, stopEtcd } from '#node/cluster/membership/etcd/etcd-process.ts';
import { isLocked } from '#node/host/supervisor/process-lock.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { PACKAGE_DATA, PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';
import type { SystemUsers } from './acl-text.ts';
import { ALL_PROCESSES, systemUserName } from './rights-table.ts';
import { applyPermissions } from './set-rights.ts';
import { PermissionsError } from './setfacl.ts';
import { applySettingsPermissions } from './settings-permissions.ts';

const ETCD_STOP_TIMEOUT_MS = 10_000;

/** Returns the exit code. */
export async function prepareUnits(): Promise<number> {
  try {
    if (process.getuid?.() !== 0) throw new PermissionsError('Only root can set owners.');
    const layout = dataLayout(PACKAGE_DATA);
    if (isLocked(layout.root, 'start'))
      throw new PermissionsError(`Sealgate is running on the data folder ${layout.root}. Stop it first.`);
    const users = readSystemUsers();
    await stopRootOwnedEtcd(layout);
    applyPermissions(layout, users);
    applySettingsPermissions(PACKAGE_SETTINGS, users);
    return 0;
  } catch (error) {
    if (!(error instanceof PermissionsError)) throw error;
    console.error(error.message);
    return 1;
  }
}

function readSystemUsers(): SystemUsers {
  const { stdout } = spawnSync('getent', ['passwd', ...ALL_PROCESSES.map(systemUserName)], {
    encoding: 'utf8',
  });
  const lines = (stdout ?? '').split('\n').map((line) => line.split(':'));
  const entries = ALL_PROCESSES.map((principal) => {
    const [, , uid, gid] = lines.find(([name]) => name === systemUserName(principal)) ?? [];
    if (uid === undefined)
      throw new PermissionsError(
        `There is no user ${systemUserName(principal)}. The Debian package creates it.`,
      );
    return [principal, { uid: Number(uid), gid: Number(gid) }];
  });
  return Object.fromEntries(entries);
}

/** `sealgate witness join` leaves an etcd running as root. The service restarts it. */
async function stopRootOwnedEtcd({ etcd }: Layout): Promise<void> {
  for (const folder of globSync(join(etcd, 'gen*'))) {
    const pid = findEtcdPid(folder);
    const isOwnedByRoot = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.uid === 0;
    // Check the file's owner too: `ledger` could write any process id there.
    if (pid !== null && isOwnedByRoot(`/proc/${pid}`) && isOwnedByRoot(join(folder, 'etcd.pid')))
      await stopEtcd(folder, ETCD_STOP_TIMEOUT_MS);
  }
}
