/**
 * P19: messages accepted per second over 20 connections when each disk sync takes 20 ms longer. One sync has to serve
 * all concurrent writers. A preloaded library slows the disk down, so this needs `gcc`.
 */
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../support/gateway/until.ts';
import { benchGateway, PARTNER, PASS_THROUGH, SENDER } from './bench-gateway.ts';
import { type BenchRow, figureOf } from './bench-row.ts';
import { countingSink, POSTFIX_ENV, throughput } from './mail-load.ts';

const ROUNDS = 3;
const MAILS = 1000;
const WARM_UP_MAILS = 600;
const CONNECTIONS = 20;
const ARRIVAL_MS = 120_000;
const SLOW_SYNC = `
#define _GNU_SOURCE
#include <dlfcn.h>
#include <unistd.h>
static int late(const char *name, int fd) {
  usleep(20000);
  return ((int (*)(int))dlsym(RTLD_NEXT, name))(fd);
}
int fsync(int fd) { return late("fsync", fd); }
int fdatasync(int fd) { return late("fdatasync", fd); }
`;

/** Measures until the last 250; delivery continues in the background. */
async function accepted(port: number): Promise<number> {
  const args = ['-d', '-s', CONNECTIONS, '-m', MAILS, '-l', 10240, '-f', SENDER, '-t', PARTNER];
  const started = performance.now();
  const source = spawn('smtp-source', [...args.map(String), `127.0.0.1:${port}`], {
    env: POSTFIX_ENV,
    stdio: 'inherit',
  });
  const code = await new Promise((resolve) => source.once('exit', resolve));
  if (code !== 0) throw new Error(`smtp-source ended with ${code}`);
  return (MAILS * 1000) / (performance.now() - started);
}

export async function bench(): Promise<BenchRow[]> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-bench-disk-'));
  const source = join(folder, 'slow-sync.c');
  const library = join(folder, 'slow-sync.so');
  writeFileSync(source, SLOW_SYNC);
  execFileSync('gcc', ['-shared', '-fPIC', '-o', library, source, '-ldl']);
  const sink = await countingSink();
  process.env.LD_PRELOAD = library;
  const gateway = await benchGateway(sink.port, PASS_THROUGH).finally(() => {
    delete process.env.LD_PRELOAD;
  });
  try {
    const load = { port: gateway.insidePort, sink, from: SENDER, to: PARTNER, keepConnections: true };
    await throughput({ ...load, mails: WARM_UP_MAILS });
    const rates: number[] = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      const before = sink.count();
      rates.push(await accepted(gateway.insidePort));
      await until(
        () => sink.count() - before >= MAILS,
        ARRIVAL_MS,
        () => 'mails did not arrive',
      );
    }
    return [figureOf('P19', 'each sync 20 ms later, 20 connections: messages accepted', 'messages/s', rates)];
  } finally {
    await gateway.remove();
    await sink.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
