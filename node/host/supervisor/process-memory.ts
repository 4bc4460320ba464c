/** How each process uses memory: options of V8, and the environment for Node and malloc. */
import { join } from 'node:path';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { ProcessName } from './process-table.ts';

/**
 * Of those that work for each mail; `web` indexes its trace. The first full collection comes at this size instead of after half the
 * heap's limit, which buffers of large mails would fill. It is some times what lives there under load (20 MB in each thread of
 * `protect`, 13 in `send`): with less, full collections follow each other and take a tenth of a mail's time.
 */
const OLD_MB: Partial<Record<ProcessName, number>> = { protect: 80, receive: 64, send: 64, web: 80 };

/**
 * In a young space of 16 MB most of a mail's objects die before a collection has to move them; at rest it shrinks. Waking other threads
 * for so short a collection costs more than they help. Worker threads give back memory at rest, too, for which they need `--expose-gc`
 * (node/platform/runtime/collect-garbage.ts).
 */
export function heapOf(name: ProcessName): string[] {
  const oldMb = OLD_MB[name];
  return [
    `--max-semi-space-size=${oldMb === undefined ? 4 : 16}`,
    `--initial-old-space-size=${oldMb ?? 16}`,
    '--no-parallel-scavenge',
    ...(name === 'protect' ? ['--expose-gc'] : []),
  ];
}

/** No mail passes through them, so they may allocate thriftily: 5 MB less at rest. */
const BESIDE_MAIL: readonly ProcessName[] = ['web', 'fetch', 'validate'];

/**
 * Pieces of this size go back to the system at once, not into a heap that they leave full of holes (mallopt(3)). In `protect` these are
 * the pieces of large mails: 70 MB less at the peak. Elsewhere a read of a socket, 64 KB, must not be such a piece.
 */
function largePieceBytesOf(name: ProcessName): string | undefined {
  if (name === 'protect') return '65536';
  return BESIDE_MAIL.includes(name) ? '73728' : undefined;
}

/**
 * Environment of a process. The compile cache keeps what Node made of the sources: a later start is quicker, and each
 * process rests with 15 MB less, since the compiler of TypeScript is not loaded. One folder a process, and none where the
 * permission model holds: what a stranger could take over must not write what it will run at the next start.
 */
export function environmentOf(
  name: ProcessName,
  { layout }: ProcessContext,
  confined: boolean,
): NodeJS.ProcessEnv {
  return {
    NODE_COMPILE_CACHE: confined ? undefined : join(layout.root, 'cache', name),
    UV_THREADPOOL_SIZE: process.env.UV_THREADPOOL_SIZE ?? '16',
    // Otherwise each of these threads keeps freed pieces of large mails for itself: 25 MB more at the peak.
    MALLOC_ARENA_MAX: process.env.MALLOC_ARENA_MAX ?? (BESIDE_MAIL.includes(name) ? '1' : '2'),
    MALLOC_MMAP_THRESHOLD_: process.env.MALLOC_MMAP_THRESHOLD_ ?? largePieceBytesOf(name),
    NODE_NO_WARNINGS: '1',
  };
}
