/**
 * `--write`: replaces every generated part of the page with results from one commit on one machine. Each benchmark's
 * results are saved as it ends, so that a run can be resumed.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { join } from 'node:path';
import type { Result } from './bench-row.ts';
import { formatTables } from './report.ts';

const PAGE = 'docs/development/benchmarks.md';
const GENERATED = /(<!-- generated: (\w+) -->\n)[\s\S]*?(<!-- end -->)/g;

export interface PageRun {
  /** Of the repository. */
  readonly root: string;
  readonly all: readonly string[];
  /** The benchmarks to run, even if they have results. If there are none, all that lack results run. */
  readonly asked: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Returns null if the benchmark fails. */
  measure(name: string): Promise<Result[] | null>;
}

interface Saved {
  readonly machine: string;
  readonly date: string;
  readonly results: readonly Result[];
}

const MACHINE = `${availableParallelism()} cores (${cpus()[0]?.model.trim()}), ${Math.round(totalmem() / 2 ** 30)} GB, Node ${process.versions.node}`;

function withParts(page: string, parts: Readonly<Record<string, string>>): string {
  const places = [...page.matchAll(GENERATED)].map((match) => match[2]);
  if (places.sort().join() !== Object.keys(parts).sort().join())
    throw new Error(`${PAGE} needs one generated part for each of: ${Object.keys(parts).join(', ')}`);
  return page.replace(GENERATED, (_, begin, name, end) => `${begin}\n${parts[name]}\n\n${end}`);
}

/** Returns why the page was not written, or null. */
export async function writePage({ root, all, asked, env, measure }: PageRun): Promise<string | null> {
  const git = (...args: string[]): string =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();
  const commit = git('rev-parse', 'HEAD');
  const isClean = (): boolean =>
    git('rev-parse', 'HEAD') === commit && git('status', '--porcelain', '--', `:!${PAGE}`) === '';
  const variable = Object.keys(env).find((name) => name.startsWith('BENCH_'));
  if (variable !== undefined) return `${variable} is set.`;
  if (!isClean()) return 'the working tree has uncommitted changes.';

  const folder = join(root, '.build/bench', commit);
  const resultPath = (name: string): string => join(folder, `${name}.json`);
  const read = (name: string): Saved => JSON.parse(readFileSync(resultPath(name), 'utf8'));
  const listMissing = (): string[] =>
    all.filter((name) => !existsSync(resultPath(name)) || read(name).machine !== MACHINE);
  mkdirSync(folder, { recursive: true });
  for (const name of asked.length > 0 ? asked : listMissing()) {
    rmSync(resultPath(name), { force: true });
    const results = await measure(name);
    if (!isClean()) return `the working tree changed during ${name}.`;
    if (results === null) continue;
    const saved: Saved = { machine: MACHINE, date: new Date().toISOString().slice(0, 10), results };
    writeFileSync(`${resultPath(name)}.new`, JSON.stringify(saved));
    renameSync(`${resultPath(name)}.new`, resultPath(name));
  }
  if (listMissing().length > 0)
    return `this commit has no results for ${listMissing().join(', ')}. Run \`npm run bench -- --write\` to resume.`;

  const saved = all.map(read);
  const dates = [...new Set(saved.map(({ date }) => date))].sort().join(' and ');
  const run = `Measured on ${dates} at commit ${git('rev-parse', '--short', commit)}, on ${MACHINE}.`;
  const parts = { run, ...formatTables(saved.flatMap(({ results }) => results)) };
  writeFileSync(join(root, PAGE), withParts(readFileSync(join(root, PAGE), 'utf8'), parts));
  return null;
}
