/**
 * Starts Chromium for one message, has it print a PDF, then kills it and removes its files. Each instance sees only one
 * message and has a time and memory budget.
 *
 * Never rejects: any error becomes `failed`, with a reason for the trace.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { chownSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { PAGES_MAX } from '#node/formats/pdf/layout/page-flow.ts';
import { readPages } from '#node/formats/pdf/read/read-pages.ts';
import type { Confinement } from '#node/platform/runtime/confinement.ts';
import { DevTools } from './devtools.ts';
import type { PrintRequest, PrintResult } from './port.ts';
import { printPage } from './print-page.ts';
import { killGroup, readGroupMemory } from './process-group.ts';

export interface ChromiumSettings {
  readonly program: string;
  readonly timeoutMs: number;
  readonly memoryMb: number;
}

const POLL_MS = 200;
/** No listening port, no background traffic, no name resolution, and nothing on disk but the profile. */
const ARGUMENTS = [
  '--headless',
  '--remote-debugging-pipe',
  '--blink-settings=scriptEnabled=false',
  '--host-resolver-rules=MAP * ~NOTFOUND',
  '--proxy-server=http://127.0.0.1:9',
  '--disable-quic',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-extensions',
  '--disable-default-apps',
  '--disable-breakpad',
  '--disable-crash-reporter',
  '--disable-gpu',
  '--disable-dev-shm-usage',
  '--no-first-run',
  '--no-default-browser-check',
  '--mute-audio',
  '--hide-scrollbars',
  '--font-render-hinting=none',
  '--password-store=basic',
];

export async function printOnce(
  request: PrintRequest,
  settings: ChromiumSettings,
  confinement: Confinement,
  { sandbox }: { readonly sandbox: boolean },
): Promise<PrintResult & { readonly isTimeout?: boolean }> {
  const profile = mkdtempSync(join(tmpdir(), 'sealgate-render-'));
  if (confinement.user !== null) chownSync(profile, confinement.user, confinement.user);
  const child = launch(settings.program, profile, confinement, { sandbox });
  const exited = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const devTools = new DevTools(child.stdio[3] as Writable, child.stdio[4] as Readable);
  child.on('error', (error) => devTools.end(error));
  const budget = watchBudget(child, settings, devTools);
  try {
    const { pdf, scale } = await printPage(devTools, request);
    const pages = readPages(pdf, PAGES_MAX);
    if (pages === null) return { kind: 'failed', reason: 'the browser produced an unreadable PDF' };
    return { kind: 'printed', pages, scale };
  } catch (error) {
    return {
      kind: 'failed',
      reason: budget.exceeded() ?? `the browser: ${(error as Error).message.slice(0, 100)}`,
      isTimeout: budget.isTimeout(),
    };
  } finally {
    budget.stop();
    if (child.pid !== undefined) {
      killGroup(child.pid);
      await exited;
    }
    rmSync(profile, { recursive: true, force: true, maxRetries: 3 });
  }
}

function launch(
  program: string,
  profile: string,
  { prefix }: Confinement,
  { sandbox }: { readonly sandbox: boolean },
): ChildProcess {
  const command = [program, ...ARGUMENTS, `--user-data-dir=${profile}`, ...(sandbox ? [] : ['--no-sandbox'])];
  const [first = '', ...args] = [...prefix, ...command, 'about:blank'];
  return spawn(first, args, {
    stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'],
    detached: true, // Its own process group, so that it can be killed as a whole.
    cwd: profile,
    env: { PATH: process.env.PATH ?? '/usr/bin:/bin', HOME: profile, TMPDIR: profile, LANG: 'C.UTF-8' },
  });
}

interface Budget {
  /** The reason for the trace, if the budget was exceeded. */
  exceeded(): string | null;
  isTimeout(): boolean;
  stop(): void;
}

function watchBudget(
  child: ChildProcess,
  { timeoutMs, memoryMb }: ChromiumSettings,
  devTools: DevTools,
): Budget {
  let exceeded: string | null = null;
  let isTimeout = false;
  const abort = (reason: string): void => {
    exceeded ??= reason;
    if (child.pid !== undefined) killGroup(child.pid);
    devTools.end(new Error(reason));
  };
  const timer = setTimeout(() => {
    isTimeout = exceeded === null;
    abort(`the browser took longer than ${timeoutMs} ms`);
  }, timeoutMs);
  const memoryPoll = setInterval(() => {
    if (child.pid !== undefined && readGroupMemory(child.pid) > memoryMb * 1024 * 1024) {
      abort(`the browser needed more than ${memoryMb} MB`);
    }
  }, POLL_MS);
  return {
    exceeded: () => exceeded,
    isTimeout: () => isTimeout,
    stop() {
      clearTimeout(timer);
      clearInterval(memoryPoll);
    },
  };
}
