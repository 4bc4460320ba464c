/**
 * Runs the test files with node:test and ends with the line `N passed, N failed`.
 *
 *   run.ts [path prefix or file …]     default: every `*.test.ts` under test/, of the LONG ones some
 */
import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { PassThrough, type Readable } from 'node:stream';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { ensureAddon } from '#node/hsm/addon.ts';
import { buildProgram } from './build-program.ts';
import { startSharedBrowser } from './e2e/browser.ts';
import { keepTimes, longestFirst } from './file-times.ts';

/** One more than the cores of the smallest machine that must pass: a third of the time a test waits for something. */
const CONCURRENCY = Number(process.env.SEALGATE_TEST_CONCURRENCY ?? 3);
const FUZZ_MS = 1000 * Number(process.env.SEALGATE_FUZZ_SECONDS ?? 0);
const TEST_TIMEOUT_MS = 660_000 + FUZZ_MS; // Ten minutes are many times what the longest needs. A hang fails the test, not the run.

delete process.env.SUDO_USER; // Commands would write it beside their reasons.
process.env.NODE_COMPILE_CACHE ??= join(process.cwd(), '.build', 'compile-cache'); // For each file and what it starts.

/**
 * A minute or more each, most on several gateways. The whole run has one of each row, by its commit, so that it ends in time on two cores
 * and each commit always has the same. With a path they all run: do that for what a change touches.
 * `npm run fault` makes those of test/fault longer.
 */
const LONG = [
  ['test/cluster/recover', 'test/cluster/pair', 'test/cluster/refusals', 'test/cluster/replace'],
  ['test/cluster/outbox', 'test/cluster/recover-engine', 'test/cluster/upgrade', 'test/cluster/leaving'],
  ['test/cluster/external', 'test/cluster/far-sites', 'test/cluster/pair-witness', 'test/cluster/full-disk'],
  ['test/cluster/pdf-degraded', 'test/cluster/degraded', 'test/cluster/goes-on', 'test/cluster/trimming'],
  [
    'test/cluster/old-engine-data',
    'test/cluster/traces',
    'test/cluster/restore',
    'test/cluster/drain',
    'test/cluster/hsm',
  ],
  [
    'test/cluster/recover-follower',
    'test/cluster/story',
    'test/cluster/patient-story',
    'test/cluster/slow-engine',
  ],
  [
    'test/fault/cluster-lost',
    'test/fault/cluster-partition',
    'test/fault/cluster-return',
    'test/deploy/package-from-git',
  ],
  ['test/e2e/cluster-page', 'test/deploy/package', 'test/e2e/first-run', 'test/e2e/keyboard'],
  [
    'test/gateway/acme-authority',
    'test/gateway/webmail-two-servers',
    'test/e2e/replacement-page',
    'test/e2e/upgrade-page',
    'test/e2e/people-lists-page',
  ],
];

function leftOut(): string[] {
  const { stdout } = spawnSync('git', ['rev-parse', '--short=8', 'HEAD'], { encoding: 'utf8' });
  const turn = Number.parseInt(stdout ?? '', 16) || 0;
  return LONG.flatMap((row) => row.filter((_, index) => index !== turn % row.length)).map(
    (name) => `${name}.test.ts`,
  );
}

const wanted = process.argv.slice(2);
const left = wanted.length === 0 ? leftOut() : [];
if (left.length > 0) console.log(`Left out at this commit: ${left.join(' ')}`);
const files = globSync('test/**/*.test.ts')
  .filter((file) => wanted.length === 0 || wanted.some((w) => file.startsWith(w.replace(/^\.\//, ''))))
  .filter((file) => !left.includes(file));
if (files.length === 0) {
  console.error(`no test file matches ${wanted.join(' ')}`);
  process.exit(1);
}

if (!buildProgram()) process.exit(1);
if (files.some((file) => file.startsWith('test/node/hsm/'))) ensureAddon(); // They load it before they could compile it.
const closeBrowser = files.some((file) => file.startsWith('test/e2e/')) ? await startSharedBrowser() : null;

const SAID_CHARS_MAX = 1500;

/** Of all tests that have ended. */
const count = { passed: 0, failed: 0, skipped: 0 };
/** Each failure once more at the end, short: a diff of two mails hides what else went wrong. */
const failures: string[] = [];
const seconds = new Map<string, number>();

/** What the tests say, file by file. */
const told = new PassThrough({ objectMode: true });

/** Starting a process takes longer than most tests of pure code: those of a folder share one. */
const shares = (file: string): boolean => file.startsWith('test/domain/');

/** A file, or a folder whose files share a process. */
async function runTests(of: string): Promise<void> {
  const together = files.filter((file) => shares(file) && dirname(file) === of);
  const started = together.length > 0 ? 'test/together.ts' : of;
  const stream = run({
    files: [started],
    argv: together,
    timeout: TEST_TIMEOUT_MS,
    execArgv: ['--import', new URL('./end-of-file.ts', import.meta.url).href],
  });
  stream.on('test:complete', ({ name, details }) => {
    if (name === started) seconds.set(of, Math.round(details.duration_ms / 1000));
  });
  stream.on('test:pass', (event) => {
    if (event.details.type === 'suite') return;
    count[event.skip === undefined ? 'passed' : 'skipped'] += 1;
  });
  stream.on('test:fail', (event) => {
    const { failureType } = event.details.error as { failureType?: string };
    if (failureType === 'subtestsFailed') return; // They are counted. A suite fails by itself where its own code or a hook does.
    count.failed += 1;
    const { cause, message } = event.details.error;
    const said = String((cause as Error | undefined)?.message ?? message).slice(0, SAID_CHARS_MAX);
    failures.push(`FAILED ${relative('.', event.file ?? '')}: ${event.name}\n${said}`);
  });
  const events = await stream.toArray();
  for (const event of events) if (event.data.file !== undefined) told.write(event); // Without sums of each file.
}

/** Runs what is in the first list that has something left. */
async function lane(...lists: readonly string[][]): Promise<void> {
  for (;;) {
    const next = lists.find((list) => list.length > 0)?.shift();
    if (next === undefined) return;
    await runTests(next);
  }
}

/**
 * Tests on clusters and their engine wait for leases and elections: beside others they cost little time, beside each other they
 * miss theirs. So one lane has them, one after the other, and goes on with what is left for all.
 */
const isOnCluster = (file: string): boolean => /^test\/(?:cluster|fault|consensus)\//.test(file);
const onCluster = longestFirst(files.filter(isOnCluster));
const others = longestFirst([
  ...new Set(files.filter((file) => !isOnCluster(file)).map((file) => (shares(file) ? dirname(file) : file))),
]);
const lanes =
  others.length === 0
    ? [lane(onCluster), lane(onCluster)]
    : [lane(onCluster, others), ...Array.from({ length: CONCURRENCY - 1 }, () => lane(others))];
const printed = (told.compose(spec) as unknown as Readable).forEach(
  (text) => void process.stdout.write(text),
);
await Promise.all(lanes);
told.end();
await printed;
await closeBrowser?.();
keepTimes(seconds);
for (const failure of failures) console.log(failure);
const { passed, failed, skipped } = count;
console.log(`${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
process.exitCode = failed > 0 || passed === 0 ? 1 : 0;
