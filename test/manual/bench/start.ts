/**
 * The start-up benchmark: the time from the command to "Sealgate is ready" and to the first accepted message, and each process's CPU time
 * until then.
 *
 * The built program is started the way the package's `sealgate` starts it. A first start has no data folder.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, rmSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { PROGRAM } from '#test/support/program.ts';
import { configureGateway, listProcesses, PARTNER, PASS_THROUGH, SENDER } from './bench-gateway.ts';
import { type BenchRow, figureRow, median } from './bench-row.ts';
import { threadTime } from './processor-time.ts';
import { ROUNDS } from './scale.ts';

const READY_MS = 120_000;
const POLL_MS = 20;
const MAIL = `From: ${SENDER}\r\nTo: ${PARTNER}\r\nSubject: first\r\n\r\nThe first mail.\r\n`;

interface Start {
  readonly readyS: number;
  readonly acceptedS: number;
  /** Per process, until the gateway is ready. */
  readonly cpuMs: ReadonlyMap<string, number>;
}

/** Sums the running threads, because proc_pid_stat(5) has a resolution of only 10 ms. */
const readCpuMs = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + threadTime(pid, thread), 0);

async function ready(child: ChildProcess, signal: AbortSignal): Promise<void> {
  let output = '';
  child.stdout?.on('data', (piece: Buffer) => {
    output += piece.toString();
  });
  while (!output.includes('is ready')) await once(child.stdout ?? child, 'data', { signal });
}

async function waitUntilAccepted(port: number, signal: AbortSignal): Promise<void> {
  for (;;) {
    try {
      await submit(port, { from: SENDER, to: [PARTNER], mail: MAIL });
      return;
    } catch {
      await wait(POLL_MS, undefined, { signal });
    }
  }
}

/** `then` runs while the gateway is up. */
async function timedStart(gateway: Gateway, then: () => Promise<void> = async () => {}): Promise<Start> {
  const signal = AbortSignal.timeout(READY_MS);
  const beganMs = performance.now();
  const seconds = (): number => (performance.now() - beganMs) / 1000;
  const child = spawn(process.execPath, [PROGRAM, 'start', '--config', gateway.settingsFile], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, NODE_COMPILE_CACHE: undefined, SEALGATE_LOG_LEVEL: 'error' },
  });
  const ended = once(child, 'exit');
  const measureAtReady = (): Omit<Start, 'acceptedS'> => ({
    readyS: seconds(),
    cpuMs: new Map([...listProcesses({ process: () => child })].map(([name, pid]) => [name, readCpuMs(pid)])),
  });
  try {
    const [start, acceptedS] = await Promise.all([
      ready(child, signal).then(measureAtReady),
      waitUntilAccepted(gateway.insidePort, signal).then(seconds),
    ]);
    await then();
    return { ...start, acceptedS };
  } finally {
    child.kill();
    await ended;
  }
}

function buildRows(kind: string, starts: readonly Start[]): BenchRow[] {
  const names = [...(starts[0]?.cpuMs.keys() ?? [])];
  const byProcess = names.map(
    (name) => `${name} ${median(starts.map(({ cpuMs }) => cpuMs.get(name) ?? 0)).toFixed(0)}`,
  );
  console.error(`${kind}, CPU time in ms: ${byProcess.join(', ')}`);
  const totals = starts.map(({ cpuMs }) => [...cpuMs.values()].reduce((a, b) => a + b) / 1000);
  return [
    figureRow(
      'P33',
      `${kind}, until it is ready`,
      's',
      starts.map(({ readyS }) => readyS),
    ),
    figureRow(
      'P33',
      `${kind}, until a message is accepted`,
      's',
      starts.map(({ acceptedS }) => acceptedS),
    ),
    figureRow('P33', `${kind}, CPU time of all processes`, 's', totals),
  ];
}

export async function bench(): Promise<BenchRow[]> {
  const gateway = await runGateway();
  try {
    await gateway.stop();
    const first: Start[] = [];
    const later: Start[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      rmSync(gateway.layout.root, { recursive: true });
      first.push(await timedStart(gateway, () => configureGateway(gateway, PASS_THROUGH)));
      later.push(await timedStart(gateway));
    }
    return [...buildRows('start', later), ...buildRows('first start', first)];
  } finally {
    await gateway.remove();
  }
}
