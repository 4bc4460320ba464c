/**
 * A complete gateway for tests: real processes under the real supervisor, with its own data folder and free ports, on
 * loopback only.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { type AdminClient, createAdminClient } from '#node/admin/client/admin-client.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { freePort } from '../free-port.ts';
import { PROGRAM } from '../program.ts';
import { type CapturedMail, mailCatcher } from './mail-catcher.ts';
import { until } from './until.ts';

const COMPILE_CACHE = join(process.cwd(), '.build', 'compile-cache'); // The same as in the launcher.
/** Node's compile cache, shared by the processes of all gateways. It saves a third of the start-up work. */
const SHARED_CACHE = join(process.cwd(), '.build', 'gateway-cache');
const READY_MS = 180_000; // Allows for a busy two-core machine that generates RSA keys.

/** How Node reports an uncaught error that can only be a bug. */
const BUG = /^(?:Reference|Type|Syntax)Error: .*(?:\n {4}at .*){1,3}/m;

export interface Gateway {
  readonly layout: Layout;
  readonly folder: string;
  readonly settingsFile: string;
  readonly insidePort: number;
  readonly outsidePort: number;
  readonly webUrl: string;
  readonly admin: AdminClient;
  /** Everything that was delivered, in order. */
  readonly delivered: readonly CapturedMail[];
  /** The output of its processes. */
  output(): string;
  /** Waits for a message to this recipient. */
  arrival(recipient: string, matches?: (mail: CapturedMail) => boolean): Promise<CapturedMail>;
  process(): ChildProcess;
  /** Starts it again on the same data, after `stop` or a kill, with these further environment variables. */
  start(variables?: Record<string, string>): Promise<void>;
  stop(signal?: NodeJS.Signals): Promise<void>;
  /** Stops and removes everything. */
  remove(): Promise<void>;
}

/**
 * `settings` are merged over the defaults, one level deep, and their routes come first. The folder is created in
 * `parent`. `prepare` may fill the data folder before the start. `program` may be another version.
 */
export async function runGateway(
  settings: Record<string, object | string> = {},
  parent: string = tmpdir(),
  prepare: (dataFolder: string, settingsFile: string) => void | Promise<void> = () => {},
  program: string = PROGRAM,
  node: string = process.execPath,
): Promise<Gateway> {
  const folder = mkdtempSync(join(parent, 'sealgate-gateway-'));
  const catcher = await mailCatcher();
  const [insidePort, outsidePort, webPort] = await Promise.all([freePort(), freePort(), freePort()]);
  const own: Record<string, object> = {
    receive: {
      listeners: [
        { name: 'inside', address: '127.0.0.1', port: insidePort, zone: 'inside' },
        { name: 'outside', address: '127.0.0.1', port: outsidePort, zone: 'outside' },
      ],
    },
    send: { routes: [{ domain: '*', host: '127.0.0.1', port: catcher.port, tls: 'none' }] },
    web: { port: webPort },
  };
  const { routes = [] } = (settings.send ?? {}) as { routes?: object[] };
  const catchAll = (own.send as { routes: object[] }).routes;
  const merged = Object.fromEntries(
    [...new Set([...Object.keys(own), ...Object.keys(settings)])].map((key) => {
      const override = settings[key];
      if (typeof override === 'string') return [key, override];
      const sent = key === 'send' ? { routes: [...routes, ...catchAll] } : {};
      return [key, { ...own[key], ...override, ...sent }];
    }),
  );
  const file = join(folder, 'sealgate.yaml');
  writeFileSync(
    file,
    stringify({ node: 'test-gateway', hostname: 'gateway.example.org', data: 'data', ...merged }),
  );
  const layout = dataLayout(join(folder, 'data'));
  await prepare(layout.root, file);
  shareCache(layout.root);
  let child: ChildProcess | null = null;
  let output = '';
  let fault = '';

  async function start(variables: Record<string, string> = {}): Promise<void> {
    const started = spawn(node, [program, 'start', '--config', file], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        ...process.env,
        NODE_COMPILE_CACHE: COMPILE_CACHE,
        SEALGATE_TEST_NO_ROOT_DOWNLOAD: '1',
        SEALGATE_LOG_LEVEL: process.env.SEALGATE_TEST_LOG_LEVEL ?? 'warn',
        ...variables,
      },
    });
    child = started;
    for (const stream of [started.stdout, started.stderr]) {
      stream?.on('data', (piece: Buffer) => {
        output += piece.toString('utf8');
      });
    }
    let hasEnded = false;
    started.once('close', () => {
      hasEnded = true;
    });
    const isOver = (): boolean => hasEnded || output.includes('is ready');
    // The supervisor reports a slow start, such as the copying of a cluster's log, for as long as it makes progress.
    const countReports = (): number => output.match(/^Starting /gm)?.length ?? 0;
    while (!isOver()) {
      const reports = countReports();
      await until(
        () => isOver() || countReports() > reports,
        READY_MS,
        () => `gateway not ready:\n${output}`,
      );
    }
    if (hasEnded) throw new Error(`the gateway exited during start-up:\n${output}`);
  }

  async function stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const running = child;
    child = null;
    if (!running || running.exitCode !== null || running.signalCode !== null) return;
    const gone = new Promise((resolve) => running.once('exit', resolve));
    running.kill(signal);
    await gone;
    fault ||= BUG.exec(output)?.[0] ?? '';
    output = '';
  }

  try {
    await start();
  } catch (error) {
    await stop();
    await catcher.close();
    throw error;
  }
  return {
    layout,
    folder,
    settingsFile: file,
    insidePort,
    outsidePort,
    webUrl: `http://127.0.0.1:${webPort}`,
    admin: createAdminClient(layout),
    delivered: catcher.mails,
    output: () => output,
    async arrival(recipient, matches = () => true) {
      const findMessage = (): CapturedMail | undefined =>
        catcher.mails.find((mail) => mail.recipients.includes(recipient) && matches(mail));
      await until(
        () => findMessage() !== undefined,
        READY_MS,
        () => `nothing for ${recipient}; output:\n${output}`,
      );
      return findMessage() as CapturedMail;
    },
    process() {
      if (!child) throw new Error('the gateway does not run');
      return child;
    },
    start,
    stop,
    async remove() {
      await stop();
      await catcher.close();
      if (existsSync(folder)) rmSync(folder, { recursive: true, force: true });
      if (fault !== '') throw new Error(`a process ended by a bug, and was started again: ${fault}`);
    },
  };
}

export function shareCache(dataFolder: string): void {
  const own = join(dataFolder, 'cache');
  if (existsSync(own)) return;
  mkdirSync(dataFolder, { recursive: true, mode: 0o700 });
  mkdirSync(SHARED_CACHE, { recursive: true });
  symlinkSync(SHARED_CACHE, own);
}
