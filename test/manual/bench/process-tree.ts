/** Adds up a figure over a process and its descendants. */
import { readdirSync, readFileSync } from 'node:fs';

/** A process that has just exited counts as 0. */
export function sumOverTree(pid: number, figure: (pid: number) => number): number {
  try {
    const children = readdirSync(`/proc/${pid}/task`).flatMap(
      (task) => readFileSync(`/proc/${pid}/task/${task}/children`, 'latin1').match(/\d+/g) ?? [],
    );
    return children.reduce((sum, child) => sum + sumOverTree(Number(child), figure), figure(pid));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'ESRCH') throw error;
    return 0;
  }
}
