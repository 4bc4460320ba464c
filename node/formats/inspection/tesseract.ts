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

interface Options {
  /** A name to look up in PATH, or false for none. A path also allows it to run if it works in no sandbox. */
  readonly program: string | false;
  readonly memoryMb: number;
  readonly log?: Log | undefined;
}

export class Tesseract {
  readonly #options: Options;
  readonly #allowsNoSandbox: boolean;
  readonly #running = new Map<ChildProcess, Promise<unknown>>();
  #isStopped = false;
  /** The latest search for a working program. */
  #search: Promise<SearchResult> | undefined;
  #searchAgainAtMs = Number.POSITIVE_INFINITY;

  constructor(options: Options) {
    this.#options = options;
    this.#allowsNoSandbox = options.program !== false && options.program.includes('/');
  }

  /** Null if OCR is off, or if the program is missing or does not work. */
  async find(): Promise<Recognise | null> {
    const found = await this.#searchIfDue();
    return typeof found === 'string' ? null : found;
  }

  async getState(): Promise<OcrState> {
    const { program } = this.#options;
    // The program may have been installed or removed since the last search.
    const wasMissing = (await this.#search?.catch(() => null)) === 'missing';
    if (program !== false && (wasMissing || findProgram(program) === null)) this.#searchAgainAtMs = 0;
    const found = await this.#searchIfDue();
    return typeof found === 'string' ? found : 'on';
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const child of this.#running.keys()) child.kill('SIGKILL');
    await Promise.allSettled(this.#running.values());
  }

  async #run(command: readonly string[], input: readonly Uint8Array[]): Promise<TesseractResult> {
    if (this.#isStopped) throw readerUnavailable('the document reader was stopped');
    // Detached, so that Ctrl-C does not kill it while a message is still being processed.
    const child = spawn(command[0]!, command.slice(1), {
      stdio: ['pipe', 'pipe', 'ignore'],
      env: { OMP_THREAD_LIMIT: '1' },
      cwd: '/',
      detached: true,
    });
    const result = supervise(child, input, this.#options.memoryMb);
    this.#running.set(child, result);
    return result.finally(() => this.#running.delete(child));
  }

  async #listLanguages(command: readonly string[]): Promise<string> {
    const installed = (await this.#run([...command, '--list-langs'], [])).output?.split('\n') ?? [];
    return LANGUAGES.filter((language) => installed.includes(language)).join('+');
  }

  async #probe(path: string): Promise<SearchResult> {
    const { prefix, sandboxes, user } = detectConfinement({ killWithParent: true });
    const attempts = [...sandboxes(path), ...(this.#allowsNoSandbox ? [{ name: 'none', prefix }] : [])];
    for (const sandbox of attempts) {
      const languages = await this.#listLanguages([...sandbox.prefix, path]);
      if (languages === '') continue;
      const details = { program: path, languages, sandbox: sandbox.name, otherUser: user !== null };
      if (sandbox.name === 'none') this.#options.log?.warn(details, UNCONFINED_MESSAGE);
      else this.#options.log?.info(details, 'starting OCR');
      const command = [...sandbox.prefix, path, 'stdin', 'stdout', '-l', languages, ...OPTIONS];
      return (sheet) => this.#recognise(command, sheet);
    }
    // It gets no picture here, so it needs no sandbox.
    const worksUnconfined = !this.#allowsNoSandbox && (await this.#listLanguages([...prefix, path])) !== '';
    this.#options.log?.warn({ program: path }, worksUnconfined ? NO_SANDBOX_MESSAGE : NOT_WORKING_MESSAGE);
    return worksUnconfined ? 'noSandbox' : 'broken';
  }

  async #recognise(
    command: readonly string[],
    { width, height, pixels }: GreyPicture,
  ): Promise<TesseractResult> {
    const result = await this.#run(command, [Buffer.from(`P5\n${width} ${height}\n255\n`), pixels]);
    // Each page has a row of level 1, even if it has no words.
    if (/^1\t/m.test(result.output ?? '')) return result;
    const hasCrashed = result.hasCrashed || result.output !== null;
    this.#options.log?.warn(
      { cause: hasCrashed ? 'crash' : 'limit' },
      'Tesseract ended while it read a picture',
    );
    if (hasCrashed) this.#searchAgainAtMs = 0;
    return { output: null, cpuTimeMs: result.cpuTimeMs, hasCrashed };
  }

  async #findAndProbe(): Promise<SearchResult> {
    this.#searchAgainAtMs = Number.POSITIVE_INFINITY;
    const { program } = this.#options;
    if (program === false) return 'disabled';
    try {
      const path = findProgram(program);
      const found = path === null ? 'missing' : await this.#probe(path);
      if (typeof found === 'string') this.#searchAgainAtMs = performance.now() + SEARCH_INTERVAL_MS;
      return found;
    } catch (error) {
      this.#searchAgainAtMs = 0;
      throw error;
    }
  }

  #searchIfDue(): Promise<SearchResult> {
    if (this.#search === undefined || performance.now() >= this.#searchAgainAtMs)
      this.#search = this.#findAndProbe();
    return this.#search;
  }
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
