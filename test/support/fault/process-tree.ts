/** The processes that a supervisor has started, from /proc: their IDs and their roles in the gateway. */
import { readdirSync, readFileSync } from 'node:fs';

export interface ChildProcessFound {
  readonly pid: number;
  /** `receive`, `protect`, …: the argument after the program. */
  readonly name: string;
}

export function listChildren(supervisor: number): ChildProcessFound[] {
  const found: ChildProcessFound[] = [];
  for (const entry of readdirSync('/proc')) {
    if (!/^\d+$/.test(entry)) continue;
    const stat = read(`/proc/${entry}/stat`);
    // `pid (name) state ppid`: the name may contain anything, so parse from the last bracket.
    if (Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1]) !== supervisor) continue;
    const words = read(`/proc/${entry}/cmdline`).split('\0');
    const name = words[words.findIndex((word) => /\bmain\.(ts|js)$/.test(word)) + 1];
    if (name) found.push({ pid: Number(entry), name });
  }
  return found;
}

/** Empty if the process has exited meanwhile. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
