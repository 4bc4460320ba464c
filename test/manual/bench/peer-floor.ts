/** Starts the floor (floor-relay.ts) in its own process, so that its CPU time is measured like the gateway's. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { heapOptions, mallocOptions } from '#node/host/supervisor/process-memory.ts';
import type { Peer } from './peer-haraka.ts';

export async function floorPeer(sinkPort: number): Promise<Peer> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-bench-floor-'));
  const child = fork(new URL('./floor-relay.ts', import.meta.url), [folder, String(sinkPort)], {
    execArgv: heapOptions('protect'),
    env: { ...process.env, ...mallocOptions('protect') },
  });
  const ended = once(child, 'exit');
  const [port] = await once(child, 'message', { signal: AbortSignal.timeout(60_000) });
  return {
    port,
    pid: child.pid!,
    async [Symbol.asyncDispose]() {
      child.kill();
      await ended;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
