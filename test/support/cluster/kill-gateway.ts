/** Kills all processes of a gateway at once, with or without its etcd, as a power failure would. */
import { listChildren } from '../fault/process-tree.ts';
import type { Gateway } from '../gateway/run-gateway.ts';
import { stopEtcdMembers } from './process-watchdog.ts';

export function listPids(gateway: Gateway): number[] {
  const supervisor = gateway.process().pid as number;
  return [supervisor, ...listChildren(supervisor).map(({ pid }) => pid)];
}

/** All at once: a suspended supervisor restarts nothing. */
export async function killAll(gateway: Gateway): Promise<void> {
  const [supervisor = 0, ...children] = listPids(gateway);
  process.kill(supervisor, 'SIGSTOP');
  for (const pid of children) process.kill(pid, 'SIGKILL');
  await gateway.stop('SIGKILL');
}

export async function killWithEtcd(gateway: Gateway): Promise<void> {
  await killAll(gateway);
  await stopEtcdMembers(gateway.layout);
}
