/** Runs the test files of one suite with node:test, several processes at a time. */
import { dirname } from 'node:path';
import { run } from 'node:test';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { buildProgram } from '../build-program.ts';
import { longestFirst, readDurations } from './durations.ts';
import { inParallel } from './in-parallel.ts';
import type { Report } from './report.ts';
import type { Results } from './results.ts';
import type { Selection } from './selection.ts';
import { findSuite, isExclusive, isStory, type Suite } from './suites.ts';

/** Ends a test that hangs. The longest take a few minutes on a busy machine. */
const TIMEOUT_MINUTES = 11;
const { SEALGATE_FUZZ_SECONDS = 0, SEALGATE_FAULT_RUNS = 0, SEALGATE_SEEDS = 0 } = process.env;
/** `npm run fault` asks for longer runs. */
const EXTRA_SECONDS =
  Number(SEALGATE_FUZZ_SECONDS) + 10 * Number(SEALGATE_FAULT_RUNS) + Number(SEALGATE_SEEDS);
/** Shuffles the tests of each file that is not a story. */
const ORDER_SEED = Number(process.env.SEALGATE_TEST_ORDER ?? 1);

const SHARED_PROCESS = fileURLToPath(new URL('./shared-process.ts', import.meta.url));
const END_OF_FILE = new URL('./end-of-file.ts', import.meta.url).href;
const UNIT_GUARD = new URL('./unit-guard.ts', import.meta.url).href;

/** For running unit tests with Node's own command line, which has the watch mode and measures coverage. */
export function nodeTestArguments({ files, namePattern }: Selection): string[] {
  const filter = namePattern === undefined ? [] : [`--test-name-pattern=${namePattern}`];
  return ['--test', `--import=${UNIT_GUARD}`, ...filter, ...files];
}

/** The files of each process, by its name. Starting a process takes longer than most unit tests, so a folder shares one. */
function groupIntoProcesses(suite: Suite, files: readonly string[]): Map<string, string[]> {
  const groups = Map.groupBy(files, (file) =>
    suite.isInProcess && !isStory(file) ? `${dirname(file)}/` : file,
  );
  return new Map(Array.from(groups, ([name, group]) => [group.length > 1 ? name : group[0], group]));
}

export async function runFiles(
  suite: Suite,
  { files: selected, namePattern, resumes }: Selection,
  report: Report,
  results: Results,
): Promise<void> {
  const processes = groupIntoProcesses(
    suite,
    selected.filter((file) => findSuite(file) === suite),
  );
  for (const [name, earlier] of resumes ? results.passedAtCommit() : []) {
    if (!isDeepStrictEqual(earlier.files, processes.get(name))) continue;
    report.resumed(name, earlier);
    processes.delete(name);
  }
  const files = [...processes.values()].flat();
  if (files.length === 0) return;

  if (!suite.isInProcess && !buildProgram())
    return report.check('build', 'The program could not be built.', 0);
  // These tests load the add-on before a gateway could compile it.
  if (files.some((file) => !suite.isInProcess && /\/(?:hsm|keys)\//.test(file)))
    (await import('#node/pki/hsm/addon.ts')).ensureAddon();
  const closeBrowser = files.some((file) => file.startsWith('test/system/e2e/'))
    ? await (await import('../e2e/browser.ts')).startSharedBrowser()
    : undefined;

  const timeout = (suite.timeoutMinutes ?? TIMEOUT_MINUTES) * 60_000 + EXTRA_SECONDS * 1000;
  async function runProcess(name: string): Promise<void> {
    const group = processes.get(name)!;
    const startMs = performance.now();
    const [first = ''] = group;
    const imports = suite.isInProcess ? [END_OF_FILE, UNIT_GUARD] : [END_OF_FILE];
    const events = run({
      ...(group.length > 1 ? { files: [SHARED_PROCESS], argv: group } : { files: group }),
      ...(isStory(first) ? {} : { randomSeed: ORDER_SEED }),
      ...(namePattern === undefined ? {} : { testNamePatterns: namePattern }),
      timeout,
      signal: AbortSignal.timeout(2 * timeout), // A process that is stuck cannot report its own timeout.
      execArgv: imports.flatMap((url) => ['--import', url]),
    });
    const { passed, failed, skipped } = await report.tests(name, events);
    const seconds = (performance.now() - startMs) / 1000;
    if (failed > 0) results.record(name, null);
    else if (namePattern === undefined) results.record(name, { files: group, passed, skipped, seconds });
  }
  const names = longestFirst([...processes.keys()], readDurations());
  const { shared = [], exclusive = [] } = Object.groupBy(names, (name) =>
    processes.get(name)!.some(isExclusive) ? 'exclusive' : 'shared',
  );
  await inParallel(shared, suite.concurrency, runProcess);
  await inParallel(exclusive, 1, runProcess);
  await closeBrowser?.();
}
