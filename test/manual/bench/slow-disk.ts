/**
 * The slow disk benchmark: messages accepted per second over 20 connections when each disk sync takes 20 ms longer. One
 * sync has to serve all concurrent writers. A preloaded library slows the disk down, so this needs `gcc`.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '#test/support/gateway/until.ts';
import { bareConnection } from './bare-smtp.ts';
import { benchGateway, PARTNER, PASS_THROUGH, SENDER } from './bench-gateway.ts';
import { type BenchRow, figureRow, inRounds } from './bench-row.ts';
import { countingSink, throughput } from './mail-load.ts';
import { textMessage } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { elapsedMs } from './stopwatch.ts';

const MAILS = scaled(1000);
/** Small files and the queue journal are opened with O_DSYNC, so that writing them is their sync. */
const SLOW_SYNC = `
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>
#define SLOW(name, is_sync) \\
  long slow_##name(long fd, long a, long b, long c) __asm__(#name); \\
  long slow_##name(long fd, long a, long b, long c) { \\
    static long (*real)(long, long, long, long); \\
    if (!real) real = dlsym(RTLD_NEXT, #name); \\
    if (is_sync) usleep(20000); \\
    return real(fd, a, b, c); \\
  }
SLOW(fsync, 1)
SLOW(fdatasync, 1)
SLOW(write, fcntl(fd, F_GETFL) & O_DSYNC)
SLOW(pwrite64, fcntl(fd, F_GETFL) & O_DSYNC)
SLOW(pwritev64, fcntl(fd, F_GETFL) & O_DSYNC)
`;

export async function bench(): Promise<BenchRow[]> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'sealgate-bench-disk-'));
  const library = join(folder.path, 'slow-sync.so');
  execFileSync('gcc', ['-shared', '-fPIC', '-o', library, '-x', 'c', '-', '-ldl'], { input: SLOW_SYNC });
  await using sink = await countingSink();
  process.env.LD_PRELOAD = library;
  await using gateway = await benchGateway(sink.port, PASS_THROUGH);
  delete process.env.LD_PRELOAD;
  const load = {
    port: gateway.insidePort,
    sink,
    from: SENDER,
    to: PARTNER,
    mails: MAILS,
    untilAccepted: true,
  };
  await throughput(load); // Warms up.
  const connection = await bareConnection(gateway.insidePort);
  const before = sink.count();
  const message = textMessage(SENDER, [PARTNER]);
  const aloneMs = await elapsedMs(() => connection.send({ from: SENDER, to: [PARTNER] }, [message]));
  connection.close();
  assert.ok(aloneMs >= 40, `the syncs of a file and of its folder took only ${aloneMs} ms`);
  await until(() => sink.count() > before, 60_000, gateway.output);
  const rates = await inRounds(ROUNDS, () => throughput(load));
  return [figureRow('P19', 'messages accepted when each disk sync takes 20 ms longer', 'messages/s', rates)];
}
