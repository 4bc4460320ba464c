/** Builds the last commit twice, in clones that differ in everything that a build must not depend on. Takes minutes. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { after, it } from 'node:test';

const folder = mkdtempSync(resolve('.build/reproducible-build-'));
after(() => rmSync(folder, { recursive: true, force: true }));

function build(place: string, umask: string, env: Record<string, string>): string {
  const clone = join(folder, place);
  mkdirSync(clone, { recursive: true });
  // The build script itself needs packages. Those that it ships are installed afresh.
  const steps = `umask ${umask} && git clone -q "$0" . && cp -al "$0/node_modules" . && exec "$1" deploy/debian/make-package.ts`;
  const output = execFileSync('sh', ['-c', steps, process.cwd(), process.execPath], {
    cwd: clone,
    env: { ...process.env, ...env },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return output.trim().split('\n').at(-1)!;
}

/** The files that differ, for the failure message. */
function difference(packages: readonly string[]): string {
  for (const [index, file] of packages.entries())
    execFileSync('dpkg-deb', ['-R', file, join(folder, `${index}`)]);
  return spawnSync('diff', ['-rq', '0', '1'], { cwd: folder, encoding: 'utf8' }).stdout;
}

it('the package, its SBOM and its provenance are reproducible', {
  timeout: 3_600_000,
}, (t) => {
  const packages = [
    build('a', '022', { TZ: 'UTC', LC_ALL: 'C' }),
    build('another place/größer', '077', {
      TZ: 'Pacific/Kiritimati',
      LC_ALL: 'tr_TR.UTF-8',
      LANGUAGE: 'de',
      NODE_ENV: 'development',
      DPKG_DEB_THREADS_MAX: '1',
    }),
  ];
  const [first, second] = packages.map((file) => {
    execFileSync('sha256sum', ['--check', '--strict', 'SHA256SUMS'], { cwd: dirname(file) });
    return readFileSync(join(dirname(file), 'SHA256SUMS'), 'utf8');
  });
  assert.match(first!, /\.deb\n.*\.cdx\.json\n.*\.intoto\.json\n$/);
  if (first !== second) assert.fail(`${first}\n${second}\n${difference(packages)}`);
  t.diagnostic(first!);
});
