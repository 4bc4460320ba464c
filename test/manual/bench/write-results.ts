/** `--write`: replaces each benchmark's rows in the data file as it ends, so that a run can be resumed. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { join } from 'node:path';
import {
  formatResults,
  parseResults,
  RESULTS_FILE,
  type StoredResult,
} from '../../../deploy/generate/benchmark-results.ts';
import type { BenchRow } from './bench-row.ts';
import { toCells } from './report.ts';

export interface RecordedRun {
  /** Of the repository. */
  readonly root: string;
  /** Every benchmark, in the order of the file. */
  readonly all: readonly string[];
  /** The benchmarks to run. If there are none, all run that have no rows from this commit and this kind of machine. */
  readonly asked: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Returns null if the benchmark fails. */
  measure(name: string): Promise<BenchRow[] | null>;
}

const MACHINE = `${availableParallelism()} cores (${cpus()[0]?.model.trim()}), ${Math.round(totalmem() / 2 ** 30)} GB, Node ${process.versions.node}`;

/** Returns why some or all of the results were not written, or null. */
export async function writeResults({ root, all, asked, env, measure }: RecordedRun): Promise<string | null> {
  const git = (...args: string[]): string =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();
  const head = (): string => git('rev-parse', '--short=9', 'HEAD');
  const commit = head();
  const isClean = (): boolean =>
    head() === commit && git('status', '--porcelain', '--', `:!${RESULTS_FILE}`) === '';
  const variable = Object.keys(env).find((name) => name.startsWith('BENCH_'));
  if (variable !== undefined) return `${variable} is set.`;
  if (!isClean()) return 'the working tree has uncommitted changes.';

  const path = join(root, RESULTS_FILE);
  let results = parseResults(readFileSync(path, 'utf8'));
  const isCurrent = (name: string): boolean =>
    results.some((row) => row.benchmark === name && row.commit === commit && row.machine === MACHINE);
  const failed: string[] = [];
  for (const benchmark of asked.length > 0 ? asked : all.filter((name) => !isCurrent(name))) {
    const rows = await measure(benchmark);
    if (!isClean()) return `the working tree changed during ${benchmark}.`;
    if (rows === null) {
      failed.push(benchmark);
      continue;
    }
    const run = { benchmark, commit, date: new Date().toISOString().slice(0, 10), machine: MACHINE };
    const measured = rows.map((row): StoredResult => ({ ...run, ...toCells(row) }));
    results = all.flatMap((name) =>
      name === benchmark ? measured : results.filter((row) => row.benchmark === name),
    );
    writeFileSync(path, formatResults(results));
  }
  return failed.length > 0 ? `${failed.join(', ')} failed. The earlier rows are kept.` : null;
}
