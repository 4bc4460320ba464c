/** A webmail server in its own process and folder, as on a machine in the DMZ. */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { freePort } from '../free-port.ts';
import { PROGRAM } from '../program.ts';
import type { Gateway } from './run-gateway.ts';
import { until } from './until.ts';

const READY_MS = 60_000;

export interface WebmailServer {
  readonly folder: string;
  readonly settingsFile: string;
  /** For browsers. */
  readonly url: string;
  /** Its output since the last start. */
  output(): string;
  /** Resolves when it answers browsers. */
  start(): Promise<void>;
  /** Returns its exit code, or null if it was killed. */
  stop(signal: NodeJS.Signals): Promise<number | null>;
  /** Registers it with a gateway, and waits until the gateway has connected. */
  pairWith(gateway: Gateway): Promise<void>;
  remove(): Promise<void>;
}

export async function webmailServer(tls?: {
  tlsCertificate: string;
  tlsKey: string;
}): Promise<WebmailServer> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-webmail-'));
  const settingsFile = join(folder, 'sealgate.yaml');
  const [port, linkPort] = await Promise.all([freePort(), freePort()]);
  const url = `http://127.0.0.1:${port}`;
  const webmail = { port, linkPort, linkHost: '127.0.0.1', freeBytesMin: 0, ...tls };
  writeFileSync(settingsFile, stringify({ hostname: 'mail.example.org', webmail }));
  let child: ChildProcess | null = null;
  let output = '';

  async function stop(signal: NodeJS.Signals): Promise<number | null> {
    const running = child;
    child = null;
    if (!running || running.exitCode !== null || running.signalCode !== null) return null;
    const gone = new Promise<number | null>((resolve) => running.once('exit', resolve));
    running.kill(signal);
    return gone;
  }

  return {
    folder,
    settingsFile,
    url,
    output: () => output,
    async start() {
      output = '';
      child = spawn(process.execPath, [PROGRAM, 'webmail', '--config', settingsFile], {
        cwd: folder,
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      for (const stream of [child.stdout, child.stderr])
        stream?.on('data', (piece: Buffer) => {
          output += piece.toString('utf8');
        });
      await until(
        async () =>
          tls ? isListening({ host: '127.0.0.1', port }) : (await fetch(url).catch(() => null)) !== null,
        READY_MS,
        () => output,
      );
    },
    stop,
    async pairWith(gateway) {
      const token = (): string => /SGW1\.\S+/.exec(output)?.[0] ?? '';
      await until(
        () => token() !== '',
        READY_MS,
        () => output,
      );
      await gateway.admin.mutate('webmail.addServer', { name: 'dmz', token: token() });
      const policy = await gateway.admin.query<object>('webmail.policy');
      const withUrl = { ...policy, url: 'https://mail.example.org/' };
      await gateway.admin.mutate('webmail.setPolicy', { policy: withUrl, reason: 'test' });
      await until(
        async () => (await (await fetch(url)).text()).includes('example.org'),
        READY_MS,
        () => gateway.output() + output,
      );
    },
    async remove() {
      await stop('SIGKILL');
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
