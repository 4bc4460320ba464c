/**
 * Runs Tesseract, one process per picture. It gets raw pixels under a header that is written here, so none of its image
 * libraries sees a sender's bytes, and it cannot take its input for a list of file names or URLs.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { setPriority } from 'node:os';
import type { GreyPicture } from '#node/formats/pictures/grey-picture.ts';
import { detectConfinement } from '#node/platform/runtime/confinement.ts';
import { findProgram } from '#node/platform/runtime/find-program.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { DOCUMENT_MS_MAX } from './limits.ts';
import type { OcrState } from './ocr-state.ts';
import { readerStarved, readerUnavailable } from './port.ts';
import { preferForOomKill, readResidentMb, startCpuClock } from './process-usage.ts';

const LANGUAGES = ['eng', 'deu', 'nld', 'fra'];
/** One block of text, so that the rows of a table stay together. The sheet is never white on black. */
const OPTIONS = ['--psm', '6', '--dpi', '300', '-c', 'tessedit_create_tsv=1', '-c', 'tessedit_do_invert=0'];
/** Tesseract runs at a lower priority than mail processing, but still gets a tenth of a busy processor. */
const NICENESS = 10;
const ELAPSED_MS_MAX = 300_000;
const POLL_INTERVAL_MS = 50;
const OUTPUT_BYTES_MAX = 4 * 1024 * 1024;
/** How soon a newly installed program is noticed. */
const SEARCH_INTERVAL_MS = 60_000;

const UNCONFINED_MESSAGE = 'starting OCR without a sandbox: a compromised Tesseract could reach the keys';
const NO_SANDBOX_MESSAGE =
  'OCR is off: Tesseract does not start in a sandbox here. To run it with access to the keys, set protect.ocr to its full path';
const NOT_WORKING_MESSAGE =
  'OCR is off: Tesseract does not start, or has none of the languages eng, deu, nld and fra';

interface TesseractResult {
  /** Null if the program crashed or passed a limit. */
  readonly output: string | null;
  readonly cpuTimeMs: number;
  /** Another attempt might succeed. */
  readonly hasCrashed: boolean;
}

/** Rejects with the code `unavailable` if the host is overloaded. The output is a table of words. */
export type Recognise = (sheet: GreyPicture) => Promise<TesseractResult>;

type SearchResult = Recognise | Exclude<OcrState, 'on'>;

export interface Tesseract {
  /** Null if OCR is off, or if the program is missing or does not work. */
  find(): Promise<Recognise | null>;
  getState(): Promise<OcrState>;
  stop(): Promise<void>;
}

interface Options {
  /** A name to look up in PATH, or false for none. A path also allows it to run if it works in no sandbox. */
  readonly program: string | false;
  readonly memoryMb: number;
  readonly log?: Log | undefined;
}

export function createTesseract({ program, memoryMb, log }: Options): Tesseract {
  const running = new Map<ChildProcess, Promise<unknown>>();
  const allowsNoSandbox = program !== false && program.includes('/');
  let isStopped = false;
  let search: Promise<SearchResult> | undefined;
  let searchAgainAtMs = Number.POSITIVE_INFINITY;

  async function run(command: readonly string[], input: readonly Uint8Array[]): Promise<TesseractResult> {
    if (isStopped) throw readerUnavailable('the document reader was stopped');
    // Detached, so that Ctrl-C does not kill it while a message is still being processed.
    const child = spawn(command[0]!, command.slice(1), {
      stdio: ['pipe', 'pipe', 'ignore'],
      env: { OMP_THREAD_LIMIT: '1' },
      cwd: '/',
      detached: true,
    });
    const result = supervise(child, input, memoryMb);
    running.set(child, result);
    return result.finally(() => running.delete(child));
  }

  async function listLanguages(command: readonly string[]): Promise<string> {
    const installed = (await run([...command, '--list-langs'], [])).output?.split('\n') ?? [];
    return LANGUAGES.filter((language) => installed.includes(language)).join('+');
  }

  async function probe(path: string): Promise<SearchResult> {
    const { prefix, sandboxes, user } = detectConfinement({ killWithParent: true });
    const attempts = [...sandboxes(path), ...(allowsNoSandbox ? [{ name: 'none', prefix }] : [])];
    for (const sandbox of attempts) {
      const languages = await listLanguages([...sandbox.prefix, path]);
      if (languages === '') continue;
      const details = { program: path, languages, sandbox: sandbox.name, otherUser: user !== null };
      if (sandbox.name === 'none') log?.warn(details, UNCONFINED_MESSAGE);
      else log?.info(details, 'starting OCR');
      const command = [...sandbox.prefix, path, 'stdin', 'stdout', '-l', languages, ...OPTIONS];
      return (sheet) => recognise(command, sheet);
    }
    // It gets no picture here, so it needs no sandbox.
    const worksUnconfined = !allowsNoSandbox && (await listLanguages([...prefix, path])) !== '';
    log?.warn({ program: path }, worksUnconfined ? NO_SANDBOX_MESSAGE : NOT_WORKING_MESSAGE);
    return worksUnconfined ? 'noSandbox' : 'broken';
  }

  async function recognise(
    command: readonly string[],
    { width, height, pixels }: GreyPicture,
  ): Promise<TesseractResult> {
    const result = await run(command, [Buffer.from(`P5\n${width} ${height}\n255\n`), pixels]);
    // Each page has a row of level 1, even if it has no words.
    if (/^1\t/m.test(result.output ?? '')) return result;
    const hasCrashed = result.hasCrashed || result.output !== null;
    log?.warn({ cause: hasCrashed ? 'crash' : 'limit' }, 'Tesseract ended while it read a picture');
    if (hasCrashed) searchAgainAtMs = 0;
    return { output: null, cpuTimeMs: result.cpuTimeMs, hasCrashed };
  }

  async function findAndProbe(): Promise<SearchResult> {
    searchAgainAtMs = Number.POSITIVE_INFINITY;
    if (program === false) return 'disabled';
    try {
      const path = findProgram(program);
      const found = path === null ? 'missing' : await probe(path);
      if (typeof found === 'string') searchAgainAtMs = performance.now() + SEARCH_INTERVAL_MS;
      return found;
    } catch (error) {
      searchAgainAtMs = 0;
      throw error;
    }
  }

  function searchIfDue(): Promise<SearchResult> {
    if (search === undefined || performance.now() >= searchAgainAtMs) search = findAndProbe();
    return search;
  }

  return {
    async find() {
      const found = await searchIfDue();
      return typeof found === 'string' ? null : found;
    },
    async getState() {
      // The program may have been installed or removed since the last search.
      const wasMissing = (await search?.catch(() => null)) === 'missing';
      if (program !== false && (wasMissing || findProgram(program) === null)) searchAgainAtMs = 0;
      const found = await searchIfDue();
      return typeof found === 'string' ? found : 'on';
    },
    async stop() {
      isStopped = true;
      for (const child of running.keys()) child.kill('SIGKILL');
      await Promise.allSettled(running.values());
    },
  };
}

async function supervise(
  child: ChildProcess,
  input: readonly Uint8Array[],
  memoryMb: number,
): Promise<TesseractResult> {
  const startMs = performance.now();
  const usedMs = startCpuClock(child.pid);
  const chunks: Buffer[] = [];
  let outputBytes = 0;
  let isOverLimit = false;
  preferForOomKill(child.pid);
  lowerPriority(child.pid);
  const poll = setInterval(() => {
    isOverLimit ||= usedMs() >= DOCUMENT_MS_MAX || readResidentMb(child.pid) > memoryMb;
    if (isOverLimit || performance.now() - startMs > ELAPSED_MS_MAX) child.kill('SIGKILL');
  }, POLL_INTERVAL_MS);
  child.stdout?.on('data', (chunk: Buffer) => {
    outputBytes += chunk.length;
    isOverLimit ||= outputBytes > OUTPUT_BYTES_MAX;
    if (!isOverLimit) chunks.push(chunk);
  });
  child.stdin?.on('error', () => {}); // The exit follows.
  for (const chunk of input) child.stdin?.write(chunk);
  child.stdin?.end();
  await new Promise((resolve) => child.once('close', resolve).on('error', resolve));
  clearInterval(poll);
  const cpuTimeMs = usedMs();
  if (isOverLimit) return { output: null, cpuTimeMs, hasCrashed: false };
  if (child.signalCode === 'SIGKILL' || child.signalCode === 'SIGTERM') throw readerStarved();
  const hasCrashed = child.exitCode !== 0;
  return { output: hasCrashed ? null : Buffer.concat(chunks).toString(), cpuTimeMs, hasCrashed };
}

function lowerPriority(pid: number | undefined): void {
  try {
    if (pid !== undefined) setPriority(pid, NICENESS);
  } catch {
    // The system does not allow it, or the process has ended.
  }
}
