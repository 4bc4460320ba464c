/**
 * `sealgate rights`: runs as root before the Debian package's services start. Its paths are fixed, because `web` can
 * write the settings.
 */
import { spawnSync } from 'node:child_process';
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { runningEtcd, stopEtcd } from '#node/cluster/membership/etcd/etcd-process.ts';
import { isLocked } from '#node/host/supervisor/process-lock.ts';
import { type Layout, layoutOf } from '#node/platform/config/layout.ts';
import { PACKAGE_DATA, PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';
import type { Users } from './acl-text.ts';
import { ALL_PROCESSES, userOf } from './rights-table.ts';
import { setRights } from './set-rights.ts';
import { RightsError } from './setfacl.ts';
import { setSettingsRights } from './settings-rights.ts';

const ETCD_STOP_MS = 10_000;

/** Returns the exit code. */
export async function prepareUnits(): Promise<number> {
  try {
    if (process.getuid?.() !== 0) throw new RightsError('Only root can set owners.');
    const layout = layoutOf(PACKAGE_DATA);
    if (isLocked(layout.root, 'start'))
      throw new RightsError(`Sealgate runs on the data folder ${layout.root}. Stop it first.`);
    const users = machineUsers();
    await stopEtcdOfRoot(layout);
    setRights(layout, users);
    setSettingsRights(PACKAGE_SETTINGS, users);
    return 0;
  } catch (error) {
    if (!(error instanceof RightsError)) throw error;
    console.error(error.message);
    return 1;
  }
}

function machineUsers(): Users {
  const { stdout } = spawnSync('getent', ['passwd', ...ALL_PROCESSES.map(userOf)], { encoding: 'utf8' });
  const lines = (stdout ?? '').split('\n').map((line) => line.split(':'));
  const entries = ALL_PROCESSES.map((who) => {
    const [, , uid, gid] = lines.find(([name]) => name === userOf(who)) ?? [];
    if (uid === undefined)
      throw new RightsError(`There is no user ${userOf(who)}. The Debian package makes it.`);
    return [who, { uid: Number(uid), gid: Number(gid) }];
  });
  return Object.fromEntries(entries);
}

/** `sealgate witness join` leaves an etcd running as root. The service restarts it. */
async function stopEtcdOfRoot({ etcd }: Layout): Promise<void> {
  for (const folder of globSync(join(etcd, 'gen*'))) {
    const pid = runningEtcd(folder);
    const isOfRoot = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.uid === 0;
    // Check the file's owner too: `ledger` could write any process id there.
    if (pid !== null && isOfRoot(`/proc/${pid}`) && isOfRoot(join(folder, 'etcd.pid')))
      await stopEtcd(folder, ETCD_STOP_MS);
  }
}
