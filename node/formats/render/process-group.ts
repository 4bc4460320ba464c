/** Measures and kills a process group, such as a browser with its helpers. */
import { readdirSync, readFileSync } from 'node:fs';

const PAGE_BYTES = 4096; // The x86 page size. With larger pages, the effective budget is larger too.

/** The resident memory of a process group, in bytes. Shared pages count once per process. */
export function readGroupMemory(group: number): number {
  let pages = 0;
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name)) continue;
    const fields = readProcStat(name);
    // proc(5): after the parenthesised name, field 3 is the state, 5 the group and 24 the resident pages.
    if (fields !== null && Number(fields[2]) === group) pages += Number(fields[21]);
  }
  return pages * PAGE_BYTES;
}

function readProcStat(name: string): string[] | null {
  try {
    const text = readFileSync(`/proc/${name}/stat`, 'latin1');
    return text.slice(text.lastIndexOf(')') + 2).split(' ');
  } catch {
    return null; // The process has exited.
  }
}

export function killGroup(group: number): void {
  try {
    process.kill(-group, 'SIGKILL');
  } catch {
    // The processes have already exited.
  }
}
