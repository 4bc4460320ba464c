/**
 * Reliably stops whatever a test cluster has started: etcd members outlive their gateway by design, and gateways
 * outlive a killed test. A separate process watches the test. Once the test is gone, for any reason, it kills every
 * process whose command line contains the cluster's folder, supervisors first so that they restart nothing.
 */
import { spawn } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { stopEtcd } from '#node/cluster/membership/etcd/etcd-process.ts';
import type { Layout } from '#node/platform/config/layout.ts';

const STOP_MS = 5000;

/** `$1` is the test's process, and `$2` the cluster's folder. */
const WATCH = `
while kill -0 "$1" 2>/dev/null; do sleep 1; done
end() {
  for process in /proc/[0-9]*; do
    id=\${process#/proc/}
    [ "$id" = "$$" ] && continue
    grep -qaF "$2" "$process/cmdline" 2>/dev/null || continue
    grep -qaF "$3" "$process/cmdline" 2>/dev/null && kill -9 "$id" 2>/dev/null
  done
}
end "" "$2" start
end "" "$2" "$2"
end "" "$2" "$2"
`;

/** Returns the function that stops the watcher. */
export function startWatchdog(folder: string): () => void {
  const watcher = spawn('/bin/sh', ['-c', WATCH, 'leash', String(process.pid), folder], {
    detached: true,
    stdio: 'ignore',
  });
  watcher.unref();
  return () => void watcher.kill();
}

/** Stops every member that a gateway has started. */
export async function stopEtcdMembers({ etcd }: Pick<Layout, 'etcd'>): Promise<void> {
  if (!existsSync(etcd)) return;
  for (const name of readdirSync(etcd)) await stopEtcd(join(etcd, name), STOP_MS);
}
