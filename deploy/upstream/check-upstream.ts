/** `npm run upstream` reports what has become outdated. See docs/development/releasing.md. */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { checkEndOfLife } from './end-of-life.ts';
import { checkEtcd } from './etcd.ts';
import { type Finding, formatFinding, type Status } from './findings.ts';
import { checkPackages } from './packages.ts';
import { checkRoots } from './roots.ts';
import { checkRuntime, runSmokeTests } from './runtime.ts';
import type { Sources } from './sources.ts';

interface Check {
  readonly name: string;
  readonly run: (sources: Sources) => Promise<Finding[]>;
  readonly blocksOn: readonly Status[];
}

const CHECKS: readonly Check[] = [
  { name: 'runtime', run: checkRuntime, blocksOn: ['outdated', 'not checked'] },
  // Some package has a new version almost every day, and the tests of a release take longer than that.
  { name: 'packages', run: checkPackages, blocksOn: ['not checked'] },
  { name: 'roots', run: checkRoots, blocksOn: ['outdated', 'not checked'] },
  // The etcd binary comes from Debian or from the operator, so an old one does not block a release.
  { name: 'etcd', run: checkEtcd, blocksOn: ['not checked'] },
  { name: 'end-of-life', run: checkEndOfLife, blocksOn: ['outdated', 'not checked'] },
  { name: 'smoke', run: runSmokeTests, blocksOn: ['failed', 'not checked'] },
];
const NAMES = CHECKS.map(({ name }) => name);

const { values, positionals } = parseArgs({ options: { 'git-host': { type: 'string' } }, strict: false });
const { 'git-host': gitHost = 'https://github.com', ...unknown } = values;
if (
  typeof gitHost !== 'string' ||
  Object.keys(unknown).length > 0 ||
  positionals.some((name) => !NAMES.includes(name))
) {
  console.error(`Usage: npm run upstream -- [--git-host URL] [${NAMES.join('|')}]…`);
  process.exit(2);
}

const scratch = mkdtempSync(join(tmpdir(), 'sealgate-upstream-'));
chmodSync(scratch, 0o755); // Document readers run the downloaded Node.js as `nobody`.
process.once('exit', () => rmSync(scratch, { recursive: true, force: true }));
process.once('SIGINT', () => process.exit(130));

const skipped = positionals.length > 0 ? NAMES.filter((name) => !positionals.includes(name)) : [];
const blocking: string[] = [];
const toReview: string[] = [];
for (const { name, run, blocksOn } of CHECKS) {
  if (skipped.includes(name)) continue;
  console.log(name);
  const findings = await run({ scratch, gitHost });
  console.log(`${findings.map(formatFinding).join('\n')}\n`);
  if (findings.some(({ status }) => blocksOn.includes(status))) blocking.push(name);
  else if (findings.some(({ status }) => status === 'outdated')) toReview.push(name);
}
if (skipped.length > 0) console.log(`Skipped: ${skipped.join(', ')}`);
if (toReview.length > 0) console.log(`To review: ${toReview.join(', ')}`);
if (blocking.length > 0) console.log(`Blocks a release: ${blocking.join(', ')}`);
else if (skipped.length === 0) console.log('Nothing blocks a release.');
process.exitCode = blocking.length > 0 ? 1 : 0;
