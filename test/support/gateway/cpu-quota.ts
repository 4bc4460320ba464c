/** Holds processes to a share of one core, as a busy hypervisor does. Needs root and the CPU controller of either cgroup version. */
import { existsSync, mkdtempSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const PERIOD_US = 100_000;
const IS_V2 = existsSync('/sys/fs/cgroup/cgroup.controllers');
const ROOT = IS_V2 ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu';

/** The quota includes the children that they start later. Returns a function that lifts it. */
export function limitCpu(pids: readonly number[], cores: number): () => void {
  const group = mkdtempSync(join(ROOT, 'sealgate-test-'));
  const quotaUs = cores * PERIOD_US;
  if (IS_V2) writeFileSync(join(group, 'cpu.max'), `${quotaUs} ${PERIOD_US}`);
  else writeFileSync(join(group, 'cpu.cfs_quota_us'), String(quotaUs));
  for (const pid of pids) moveTo(group, pid);
  const listMembers = () => readFileSync(join(group, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean);
  return () => {
    while (listMembers().length > 0) for (const pid of listMembers()) moveTo(ROOT, Number(pid));
    rmdirSync(group);
  };
}

function moveTo(group: string, pid: number): void {
  try {
    writeFileSync(join(group, 'cgroup.procs'), String(pid));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
