/**
 * `npm run check`: lint, import arrows, dead code, then types beside the tests. What fails before the tests ends it.
 *
 * With arguments: the same, but only the tests whose path starts with one of them.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

const node = process.execPath;

interface Done {
  readonly name: string;
  readonly code: number | null;
  readonly output: string;
  readonly seconds: string;
}

function step(name: string, args: readonly string[]): Promise<Done> {
  const started = Date.now();
  const child = spawn(node, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  return new Promise((resolve) =>
    child.once('close', (code) =>
      resolve({ name, code, output, seconds: ((Date.now() - started) / 1000).toFixed(1) }),
    ),
  );
}

function isWell({ name, code, output, seconds }: Done): boolean {
  console.log(code === 0 ? `${name}: ok (${seconds} s)` : `${output}\n${name}: failed`);
  return code === 0;
}

function passed(done: Done): string {
  if (isWell(done)) return done.output;
  console.log('0 passed, 1 failed');
  process.exit(1);
}

passed(
  await step('lint', [
    'node_modules/@biomejs/biome/bin/biome',
    'ci',
    '--colors=off',
    '--error-on-warnings',
    '.',
  ]),
);
const deadCode = step('dead code', ['node_modules/knip/bin/knip.js', '--no-config-hints']);
const arrows = passed(
  await step('import arrows', [
    'node_modules/dependency-cruiser/bin/dependency-cruiser.mjs',
    '--config',
    '.dependency-cruiser.cjs',
    'node',
    'domain',
    'consensus',
    'projections',
    'admin-ui/src',
  ]),
);
// With a TypeScript it does not know, dependency-cruiser sees no module and passes.
const modules = Number(/(\d+) modules/.exec(arrows)?.[1] ?? 0);
if (modules < 50) {
  console.log(`import arrows: only ${modules} modules seen\n0 passed, 1 failed`);
  process.exit(1);
}
passed(await deadCode);

/** One after the other: the tests need the cores, too. */
async function typesFailed(): Promise<number> {
  let failed = 0;
  for (const [name, project] of [
    ['types', '.'],
    ['types of the page', 'admin-ui'],
  ] as const) {
    const kept = ['--incremental', '--tsBuildInfoFile', `.build/${name.replaceAll(' ', '-')}.tsbuildinfo`];
    const done = await step(name, ['node_modules/typescript-7/bin/tsc', '-p', project, ...kept]);
    if (!isWell(done)) failed += 1;
  }
  return failed;
}

const types = typesFailed();
const tests = spawn(node, ['test/run.ts', ...process.argv.slice(2)], {
  stdio: ['inherit', 'pipe', 'inherit'],
});
let ended = '0 passed, 1 failed';
createInterface(tests.stdout).on('line', (line) => {
  if (/^\d+ passed, \d+ failed/.test(line)) ended = line;
  else console.log(line);
});
const [code] = (await once(tests, 'close')) as [number | null];
const more = await types;
console.log(ended.replace(/(\d+) failed/, (_, failed: string) => `${Number(failed) + more} failed`));
process.exitCode = code === 0 && more === 0 ? 0 : 1;
