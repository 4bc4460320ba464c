/** Lint and formatting of all code; types and import rules of the source; dead code; generated files. */
import { execFile } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { inParallel } from './in-parallel.ts';
import type { Report } from './report.ts';

interface Check {
  readonly name: string;
  /** A script, and its arguments. */
  readonly command: string;
  /** What the output of a successful run must contain. */
  readonly proof?: RegExp;
  /** Printed before the output of a failed run. */
  readonly hint?: string;
}

const TSC = 'node_modules/typescript-7/bin/tsc --incremental --tsBuildInfoFile';
const CHECKS: readonly Check[] = [
  {
    name: 'lint',
    command: 'node_modules/@biomejs/biome/bin/biome ci --colors=off --error-on-warnings .',
    hint: '`npm run format` fixes formatting and the order of imports.\n',
  },
  { name: 'types', command: `${TSC} .build/server.tsbuildinfo -p .` },
  { name: 'types of the admin UI', command: `${TSC} .build/admin-ui.tsbuildinfo -p admin-ui` },
  {
    name: 'import rules',
    command:
      'node_modules/dependency-cruiser/bin/dependency-cruiser.mjs node domain consensus projections admin-ui/src',
    proof: /\d{3} modules/, // With a TypeScript version that it does not know, it sees no module and passes.
  },
  { name: 'generated files', command: 'deploy/generate/generate.ts --check' },
  { name: 'dead code', command: 'node_modules/knip/bin/knip.js --no-config-hints' },
];

/** Null if the check passes, otherwise its output. */
function runCheck({ command, proof = /^/, hint = '' }: Check): Promise<string | null> {
  return new Promise((resolve) => {
    const args = command.split(' ');
    execFile(process.execPath, args, { maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) =>
      resolve(error === null && proof.test(stdout) ? null : hint + stdout + stderr),
    );
  });
}

export function runStaticChecks(report: Report): Promise<void> {
  return inParallel(CHECKS, availableParallelism(), async (check) => {
    const startMs = performance.now();
    report.check(check.name, await runCheck(check), startMs);
  });
}
