/** Memory tuning for each process: V8 options and the environment for Node.js and malloc. */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { backgroundThreadsOption } from '#node/platform/runtime/background-threads.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { ProcessName } from './process-table.ts';

/** These allocate and free a 64 KB block for every step of a large message. */
const MAIL_PROCESSES: readonly ProcessName[] = ['receive', 'protect', 'send'];

/**
 * Initial old-space size. V8 runs a full collection when a thread's objects and new buffers together reach it, so it
 * sets the peak of each. It is about one and a half times the live data under load (28 MB per `protect` thread, 15 MB
 * in `send`); with less, full collections run back to back.
 */
const OLD_SPACE_MB: Partial<Record<ProcessName, number>> = { protect: 44, receive: 22, send: 24 };

/** V8 keeps up to three times this size in each thread. */
const SEMI_SPACE_MB = 4;

/**
 * Parallel scavenging costs more than it saves on such short collections. Worker threads need `--expose-gc` to release
 * memory when idle (node/platform/runtime/collect-garbage.ts).
 *
 * With pretenuring, V8 learns from small messages that some objects live long, and creates them in the old generation.
 * Those of a large message would then keep each of its chunks in memory until the next full collection.
 */
export function heapOptions(name: ProcessName): string[] {
  return [
    `--max-semi-space-size=${SEMI_SPACE_MB}`,
    `--initial-old-space-size=${OLD_SPACE_MB[name] ?? 16}`,
    '--no-parallel-scavenge',
    backgroundThreadsOption(),
    ...(MAIL_PROCESSES.includes(name) ? ['--no-allocation-site-pretenuring'] : []),
    ...(name === 'protect' ? ['--expose-gc'] : []),
  ];
}

/** These handle no messages, so they can use slower allocator settings that save 20 MB when idle. */
const NON_MAIL_PROCESSES: readonly ProcessName[] = ['web', 'ledger', 'fetch', 'validate'];

/**
 * Blocks above the mmap threshold are returned to the system at once instead of fragmenting the heap (mallopt(3)), and
 * so is free memory above the trim threshold. The 64 KB blocks must stay below both: fresh pages cost more than
 * encrypting them. Elsewhere the threshold is below the 32 KB blocks in which V8 parses and compiles.
 */
export function mallocOptions(name: ProcessName): NodeJS.ProcessEnv {
  if (MAIL_PROCESSES.includes(name))
    return { MALLOC_MMAP_THRESHOLD_: `${256 * 1024}`, MALLOC_TRIM_THRESHOLD_: `${4 * 1024 * 1024}` };
  // Without padding, the heap has no spare room that a block above the threshold would be taken from first.
  return NON_MAIL_PROCESSES.includes(name)
    ? { MALLOC_MMAP_THRESHOLD_: `${30 * 1024}`, MALLOC_TOP_PAD_: '0' }
    : {};
}

/**
 * From source, the compile cache saves 15 MB per process, because the TypeScript compiler is not loaded. The built
 * program starts a little faster with it but keeps more memory, so it uses one only on request.
 */
const USES_COMPILE_CACHE = import.meta.filename.endsWith('.ts') || Boolean(process.env.NODE_COMPILE_CACHE);

/**
 * Each process has its own folder for the compile cache. Sandboxed processes have none: a compromised process must not
 * be able to write the code that it runs at its next start.
 */
export function processEnvironment(
  name: ProcessName,
  { layout }: ProcessContext,
  isSandboxed: boolean,
): NodeJS.ProcessEnv {
  const malloc = mallocOptions(name);
  const sharesArena = NON_MAIL_PROCESSES.includes(name) || availableParallelism() <= 2;
  return {
    NODE_COMPILE_CACHE: USES_COMPILE_CACHE && !isSandboxed ? join(layout.root, 'cache', name) : undefined,
    UV_THREADPOOL_SIZE: process.env.UV_THREADPOOL_SIZE ?? '16',
    // Otherwise each pool thread keeps freed chunks of large messages in its own arena, 25 MB more at the peak.
    MALLOC_ARENA_MAX: process.env.MALLOC_ARENA_MAX ?? (sharesArena ? '1' : '2'),
    MALLOC_MMAP_THRESHOLD_: process.env.MALLOC_MMAP_THRESHOLD_ ?? malloc.MALLOC_MMAP_THRESHOLD_,
    MALLOC_TRIM_THRESHOLD_: process.env.MALLOC_TRIM_THRESHOLD_ ?? malloc.MALLOC_TRIM_THRESHOLD_,
    MALLOC_TOP_PAD_: process.env.MALLOC_TOP_PAD_ ?? malloc.MALLOC_TOP_PAD_,
    NODE_NO_WARNINGS: '1',
  };
}
