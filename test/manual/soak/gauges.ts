/** A snapshot of a gateway's resource use: memory, descriptors and threads per process, and files and bytes per folder. */
import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { listProcesses } from '../bench/bench-gateway.ts';

export type Unit = 'heap MB' | 'own memory MB' | 'PSS MB' | 'descriptors' | 'threads' | 'files' | 'disk MB';

export interface Gauge {
  /** A process, one of its threads, or a folder. */
  readonly of: string;
  readonly unit: Unit;
  readonly value: number;
}

const MB = 1_000_000;

/**
 * For NODE_OPTIONS: each JavaScript thread periodically prints its heap size after a full garbage collection. Buffer
 * contents are excluded, because large messages in flight would mask everything else and `own memory MB` covers them.
 */
export function heapProbe(everyMs: number): string {
  const source = `
    const { getBuiltinModule: built } = process;
    setInterval(() => {
      built('v8').setFlagsFromString('--expose-gc');
      built('vm').runInNewContext('gc')();
      const { used_heap_size } = built('v8').getHeapStatistics();
      const line = ['heap', process.pid, built('worker_threads').threadId, used_heap_size];
      built('fs').writeSync(1, line.join(' ') + '\\n');
    }, ${Math.round(everyMs)}).unref();`;
  return `--import=data:text/javascript,${encodeURIComponent(source)}`;
}

/** `printed` is the gateway's output since the last call. */
export function readGauges(gateway: Gateway, printed: string): Gauge[] {
  const ofProcesses = [...listProcesses(gateway)].flatMap(([of, pid]): Gauge[] => {
    const memory = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
    const mb = (field: string): number =>
      Number(new RegExp(`^${field}: +(\\d+)`, 'm').exec(memory)?.[1]) / 1000;
    const heaps = [...printed.matchAll(new RegExp(`^heap ${pid} (\\d+) (\\d+)$`, 'gm'))];
    return [
      ...heaps.map(
        ([, thread, bytes]): Gauge => ({
          of: thread === '0' ? of : `${of}, thread ${thread}`,
          unit: 'heap MB',
          value: Number(bytes) / MB,
        }),
      ),
      { of, unit: 'own memory MB', value: mb('Pss_Anon') + mb('SwapPss') },
      { of, unit: 'PSS MB', value: mb('Pss') },
      { of, unit: 'descriptors', value: readdirSync(`/proc/${pid}/fd`).length },
      { of, unit: 'threads', value: readdirSync(`/proc/${pid}/task`).length },
    ];
  });
  return [...ofProcesses, ...measureFolders(gateway.layout.root)];
}

/** Recursive totals for the first two levels of the data folder. */
function measureFolders(root: string): Gauge[] {
  const sizes = new Map<string, number[]>();
  const walk = (folder: string): void => {
    const name = `${relative(root, folder).split('/').slice(0, 2).join('/')}/`;
    const own = sizes.get(name) ?? [];
    sizes.set(name, own);
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) walk(path);
      else own.push(lstatSync(path, { throwIfNoEntry: false })?.size ?? 0);
    }
  };
  walk(root);
  return [...sizes].flatMap(([of, own]): Gauge[] => [
    { of, unit: 'files', value: own.length },
    { of, unit: 'disk MB', value: own.reduce((a, b) => a + b, 0) / MB },
  ]);
}
