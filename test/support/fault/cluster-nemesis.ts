/** Faults for whole test gateways (killed, suspended, cut off), and finding the etcd leader. */
import { readdirSync, readFileSync } from 'node:fs';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { createEtcdAdministration } from '#node/cluster/membership/etcd/etcd-access.ts';
import { urlToEndpoint } from '#node/cluster/membership/etcd/local-etcd.ts';
import type { Gateway } from '../gateway/run-gateway.ts';
import { until } from '../gateway/until.ts';

const ELECTION_MS = 60_000;

/** Signals all its processes, including its etcd member. The supervisor comes first, so that it restarts nothing. */
export function signalAll({ folder }: Pick<Gateway, 'folder'>, signal: NodeJS.Signals): number {
  const found = findProcesses(folder).sort((a, b) => Number(b.isSupervisor) - Number(a.isSupervisor));
  for (const { pid } of found) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error; // It has just exited by itself.
    }
  }
  return found.length;
}

/** Simulates a machine failure: no process of the gateway runs any more. */
export async function lose(gateway: Gateway): Promise<void> {
  const gone = gateway.stop('SIGKILL');
  while (signalAll(gateway, 'SIGKILL') > 0) await new Promise((resolve) => setTimeout(resolve, 20));
  await gone;
}

function findProcesses(folder: string): { pid: number; isSupervisor: boolean }[] {
  const found: { pid: number; isSupervisor: boolean }[] = [];
  for (const entry of readdirSync('/proc')) {
    if (!/^\d+$/.test(entry)) continue;
    const line = cmdline(entry);
    if (line.includes(folder)) found.push({ pid: Number(entry), isSupervisor: line.includes('\0start\0') });
  }
  return found;
}

/** Empty if the process has exited meanwhile, or is a zombie. */
function cmdline(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'latin1');
  } catch {
    return '';
  }
}

/** The gateway whose member is the etcd leader, after any election in progress. */
export async function waitForLeader(gateways: readonly Gateway[]): Promise<Gateway> {
  let leader: Gateway | null = null;
  const hasLeader = async (): Promise<boolean> => {
    leader = await findLeader(gateways);
    return leader !== null;
  };
  await until(hasLeader, ELECTION_MS, () => 'the cluster has no leader');
  return leader as unknown as Gateway;
}

async function findLeader(gateways: readonly Gateway[]): Promise<Gateway | null> {
  for (const { layout } of gateways) {
    const file = readClusterFile(layout);
    const own = file?.members.find(({ node }) => node === file.node);
    if (!file || !own) continue;
    const administration = createEtcdAdministration(layout, [urlToEndpoint(own.etcdClient)]);
    try {
      const { leader } = await administration.status(urlToEndpoint(own.etcdClient));
      const member = (await administration.members()).find(({ id }) => id === leader);
      const found = gateways.find((gateway) => readClusterFile(gateway.layout)?.node === member?.name);
      if (found) return found;
    } catch {
      // Not this one.
    } finally {
      administration.close();
    }
  }
  return null;
}
