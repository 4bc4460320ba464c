/** Load generation with Postfix's smtp-source as the sender and smtp-sink as the next hop, which counts arrivals. */

import { spawn } from 'node:child_process';
import { connect } from 'node:net';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';

export const POSTFIX_ENV = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
const ARRIVAL_MS = 90_000; // After this, a message counts as lost and the benchmark fails.
const ANSWER_MS = 2000;
const CONNECTIONS = 20;

export interface CountingSink extends AsyncDisposable {
  readonly port: number;
  /** The number of messages so far. */
  count(): number;
  /** `performance.now()` when the last one arrived. */
  lastAtMs(): number;
}

export async function waitUntilListening(port: number, what: string): Promise<void> {
  const isListening = (): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = connect(port, '127.0.0.1');
      socket.once('data', () => {
        socket.end('QUIT\r\n');
        resolve(true);
      });
      socket.once('error', () => resolve(false));
      socket.once('close', () => resolve(false));
      socket.setTimeout(ANSWER_MS, () => {
        socket.destroy();
        resolve(false);
      });
    });
  await until(isListening, 30_000, () => `${what} does not answer`);
}

export async function countingSink(): Promise<CountingSink> {
  const port = await freePort();
  const user = process.getuid?.() === 0 ? ['-u', 'nobody'] : [];
  const child = spawn('smtp-sink', ['-c', ...user, `127.0.0.1:${port}`, '200'], {
    env: POSTFIX_ENV,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let count = 0;
  let lastAtMs = 0;
  child.stdout.on('data', (piece: Buffer) => {
    const all = [...piece.toString('latin1').matchAll(/mesg=(\d+)/g)];
    const reported = Number(all.at(-1)?.[1] ?? count);
    if (reported > count) lastAtMs = performance.now();
    count = reported;
  });
  const ended = new Promise((resolve) => child.once('exit', resolve));
  await waitUntilListening(port, 'smtp-sink');
  return {
    port,
    count: () => count,
    lastAtMs: () => lastAtMs,
    async [Symbol.asyncDispose]() {
      child.kill();
      await ended;
    },
  };
}

export interface Load {
  readonly port: number;
  readonly sink: CountingSink;
  readonly mails: number;
  readonly from: string;
  readonly to: string;
  /** False opens a connection per message. */
  readonly keepConnections?: boolean;
  /** Stops the clock at the last 250 reply. */
  readonly untilAccepted?: boolean;
  /** A prepared message. The default is 10 KB of text. */
  readonly file?: string;
}

/** Messages per second, from the first byte sent to the last message counted at the sink. */
export async function throughput(load: Load): Promise<number> {
  const before = load.sink.count();
  const content = load.file === undefined ? ['-l', '10240'] : ['-F', load.file];
  const flags = load.keepConnections === false ? [] : ['-d'];
  const args = ['-s', CONNECTIONS, '-m', load.mails, '-f', load.from, '-t', load.to];
  const started = performance.now();
  const source = spawn('smtp-source', [...flags, ...args.map(String), ...content, `127.0.0.1:${load.port}`], {
    env: POSTFIX_ENV,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let errors = '';
  source.stderr.on('data', (piece: Buffer) => {
    errors += piece.toString('latin1');
  });
  const code = await new Promise((resolve) => source.once('exit', resolve));
  const acceptedMs = performance.now();
  if (code !== 0) throw new Error(`smtp-source: ${errors}`);
  await until(
    () => load.sink.count() - before >= load.mails,
    ARRIVAL_MS,
    () => `${load.mails - load.sink.count() + before} of ${load.mails} messages did not arrive`,
  );
  return (load.mails * 1000) / ((load.untilAccepted ? acceptedMs : load.sink.lastAtMs()) - started);
}
