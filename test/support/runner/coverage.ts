/** Writes the coverage of the unit tests to .build/coverage, and prints it by folder; for a few tests, by file. */
import { spawnSync } from 'node:child_process';
import { globSync, mkdirSync, readFileSync } from 'node:fs';
import { nodeTestArguments } from './run-files.ts';
import type { Selection } from './selection.ts';

const FOLDERS = ['domain', 'projections', 'consensus', 'node'];
const LCOV = '.build/coverage/lcov.info';
const TABLE = '.build/coverage/report.txt';

export function measureCoverage(selection: Selection): number {
  mkdirSync('.build/coverage', { recursive: true });
  const reporters = Object.entries({ dot: 'stdout', lcov: LCOV, spec: TABLE });
  const args = [
    '--experimental-test-coverage',
    '--disable-warning=MaxListenersExceededWarning', // Node warns about its own third reporter.
    `--test-concurrency=${navigator.hardwareConcurrency}`,
    ...FOLDERS.map((folder) => `--test-coverage-include=${folder}/**`),
    ...reporters.flatMap(([name, file]) => [
      `--test-reporter=${name}`,
      `--test-reporter-destination=${file}`,
    ]),
    ...nodeTestArguments(selection),
  ];
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
  if (selection.isPartial) printByFile();
  else printByFolder();
  console.log(`By file: ${TABLE}. For editors: ${LCOV}.`);
  return status ?? 1;
}

function printByFile(): void {
  const table = /start of coverage report\n([\s\S]*)\n.*end of coverage report/.exec(
    readFileSync(TABLE, 'utf8'),
  );
  console.log(table?.[1] ?? 'No source file was loaded.');
}

/** Node reports only the files that a test has loaded. The others count as not covered. */
function printByFolder(): void {
  const records = readFileSync(LCOV, 'utf8').matchAll(/^SF:(.+)$[\s\S]*?^LH:(\d+)$/gm);
  const covered = new Map(records.map(([, file, lines]) => [file, Number(lines)]));
  for (const folder of FOLDERS) {
    const files = globSync(`${folder}/**/*.ts`);
    const hit = files.reduce((sum, file) => sum + (covered.get(file) ?? 0), 0);
    const all = files.reduce((sum, file) => sum + readFileSync(file, 'utf8').split('\n').length - 1, 0);
    console.log(`${folder.padEnd(12)} ${((100 * hit) / all).toFixed(1).padStart(5)} % of ${all} lines`);
  }
}
