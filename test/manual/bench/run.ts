/** `npm run bench [-- NAME …] [--write] [--against COMMIT]`, as described in docs/development/benchmarks.md. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { buildProgram } from '#test/support/build-program.ts';
import type { BenchRow } from './bench-row.ts';
import { BENCHMARKS } from './benchmarks.ts';
import { buildCommit } from './earlier-program.ts';
import { formatTable } from './report.ts';
import { writeResults } from './write-results.ts';

async function measure(name: string): Promise<BenchRow[] | null> {
  const started = performance.now();
  const child = fork(new URL('./child-benchmark.ts', import.meta.url), [name], { serialization: 'advanced' });
  let results: BenchRow[] | null = null;
  child.once('message', (sent: BenchRow[]) => (results = sent));
  const [code] = await once(child, 'close');
  const seconds = Math.round((performance.now() - started) / 1000);
  if (code === 0 && results !== null) {
    console.log(`${formatTable(results)}\n${name}: ${seconds} s\n`);
    return results;
  }
  console.error(`${name}: FAILED after ${seconds} s\n`);
  process.exitCode = 1;
  return null;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { write: { type: 'boolean', default: false }, against: { type: 'string' } },
});
const ALL = Object.keys(BENCHMARKS);
const asked = positionals.flatMap((name) =>
  name === 'growth' ? ALL.filter((benchmark) => benchmark.startsWith('growth-')) : [name],
);
const unknown = asked.find((name) => !ALL.includes(name));
if (unknown !== undefined) {
  console.error(`There is no benchmark '${unknown}'. The names are: ${ALL.join(', ')}`);
  process.exit(2);
}
if (!buildProgram()) process.exit(1); // Measure the built program, as it is installed.
if (values.against !== undefined) {
  const { COMPARISONS } = await import('./against.ts');
  const names = asked.length > 0 ? asked : Object.keys(COMPARISONS);
  if (names.some((name) => !(name in COMPARISONS))) {
    console.error(`Only these benchmarks run against a commit: ${Object.keys(COMPARISONS).join(', ')}`);
    process.exit(2);
  }
  const earlier = buildCommit(values.against);
  process.env.NODE_DISABLE_COMPILE_CACHE = '1'; // As in child-benchmark.ts.
  for (const name of names) console.log(formatTable(await COMPARISONS[name]!(earlier)));
  process.exit(0);
}
if (values.write) {
  const refusal = await writeResults({ root: '.', all: ALL, asked, measure, env: process.env });
  console.error(
    refusal === null
      ? 'The results are written. Run `npm run generate` to update the manual.'
      : `Not all results are written: ${refusal}`,
  );
  process.exit(refusal === null ? 0 : 1);
}
for (const name of asked.length > 0 ? asked : ALL) await measure(name);
