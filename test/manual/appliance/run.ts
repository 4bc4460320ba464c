/**
 * `npm run appliance -- [NAME…]` runs the tests that need root, a whole machine or many minutes, one at a time. The
 * default is all of them.
 */
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';

const all = globSync('test/manual/appliance/*.ts')
  .filter((path) => /^(describe|it|test)\(/m.test(readFileSync(path, 'utf8')))
  .map((path) => basename(path, '.ts'))
  .sort();
const requested = process.argv.slice(2);
if (requested.some((name) => !all.includes(name))) {
  console.error(`npm run appliance -- [NAME…], of: ${all.join(', ')}`);
  process.exit(2);
}
const files = (requested.length > 0 ? requested : all).map((name) => `test/manual/appliance/${name}.ts`);
const words = ['--test', '--test-concurrency=1', '--test-reporter=spec', ...files];
process.exitCode = spawnSync(process.execPath, words, { stdio: 'inherit' }).status ?? 1;
