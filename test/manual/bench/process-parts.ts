/** Divides a figure of a gateway's processes among the parts that handle mail. */
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { listProcesses } from './bench-gateway.ts';
import { sumOverTree } from './process-tree.ts';

const NAMED_PROCESSES = ['receive', 'protect', 'keys', 'send', 'web', 'ledger'];
export const READERS = 'document readers';

export function sumByPart(gateway: Gateway, figure: (pid: number) => number): Map<string, number> {
  const pids = listProcesses(gateway);
  const parts = new Map(NAMED_PROCESSES.map((name) => [`\`${name}\``, figure(pids.get(name)!)]));
  const protect = pids.get('protect')!;
  parts.set(
    READERS,
    sumOverTree(protect, (pid) => (pid === protect ? 0 : figure(pid))),
  );
  const others = [...pids].filter(([name]) => !NAMED_PROCESSES.includes(name));
  return parts.set(
    'other processes',
    others.reduce((sum, [, pid]) => sum + figure(pid), 0),
  );
}
