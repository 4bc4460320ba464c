/** Which etcd versions wrote the data in a member's directory. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  type DataVersion,
  type EtcdVersion,
  formatEtcdVersion,
  parseEtcdVersion,
} from '#consensus/etcd/version-rules.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { readBoltValue } from './bolt-file.ts';
import { lastLoggedVersion } from './etcd-process.ts';

const VERSION_FILE = 'etcd.version';

export function recordEtcdVersion(folder: string, version: EtcdVersion): void {
  writeDurable(join(folder, VERSION_FILE), `${formatEtcdVersion(version)}\n`);
}

/** Returns null if there is no data, or if it is too damaged to name a version. etcd reports such damage itself. */
export function readDataVersion(folder: string): DataVersion | null {
  const database = join(folder, 'data', 'member', 'snap', 'db');
  if (!existsSync(database)) return null;
  // Sealgate 0.3.0 and earlier kept no record.
  const lastRun = parseEtcdVersion(readTextIfExists(join(folder, VERSION_FILE)) ?? lastLoggedVersion(folder));
  const stored = readBoltValue(database, 'cluster', 'clusterVersion');
  const cluster = parseEtcdVersion(stored?.toString() ?? '');
  // A new cluster reports 3.0 until all members have reported their versions.
  if (cluster && cluster.minor > 0) return { cluster, lastRun };
  return lastRun && { cluster: lastRun, lastRun };
}
