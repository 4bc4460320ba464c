/** Stands in for the document reader, and does what the document says. No real document misbehaves so reliably. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { Worker } from 'node:worker_threads';
import type { DocumentRequest } from '#node/formats/inspection/port.ts';
import { createFrameReader, encodeFrame } from '#node/platform/ipc/frame.ts';

function outcome(attempt: () => unknown): string {
  try {
    attempt();
    return 'allowed';
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? (error as Error).name;
  }
}

const kept: unknown[] = [];
const ACTS: Record<string, (argument: string) => object | Promise<object>> = {
  pid: () => ({ text: String(process.pid) }),
  options: () => ({ text: process.execArgv.join(' ') }),
  hang() {
    for (;;);
  },
  allocate() {
    for (;;) kept.push(Buffer.alloc(1 << 20, 1));
  },
  crash: () => process.exit(1),
  kill: () => ({ text: String(process.kill(process.pid, 'SIGKILL')) }),
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, Number(ms), { text: '' })),
  smuggle: () => ({ matches: [{ counts: { 'list:Jane Doe': 1 }, found: {} }] }),
  rights: (path) => ({
    text: JSON.stringify({
      read: outcome(() => readFileSync(path)),
      write: outcome(() => writeFileSync(path, '')),
      spawn: outcome(() => spawnSync('true')),
      thread: outcome(() => new Worker('', { eval: true })),
      compile: outcome(() => new Function('')),
      environment: Object.keys(process.env),
    }),
  }),
  connect: (port) =>
    new Promise((resolve) => {
      connect(Number(port), '127.0.0.1', () => resolve({ text: 'connected' })).on('error', () =>
        resolve({ text: 'failed' }),
      );
    }),
};

async function respond({ bytes, limits }: DocumentRequest): Promise<void> {
  const [act = '', argument = ''] = Buffer.from(bytes).toString().replace('%PDF-', '').split(' ');
  writeFileSync(3, encodeFrame({ unreadable: [], remainingLimits: limits, ...(await ACTS[act]!(argument)) }));
}
process.stdin.on(
  'data',
  createFrameReader((request) => void respond(request as DocumentRequest)),
);
writeFileSync(3, encodeFrame('ready'));
