/** What the launcher prepares in a checkout: the packages, once for units that start together, and a compile cache. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-prepare-'));
after(() => rmSync(folder, { recursive: true }));

const RUNTIME = `node_modules/node-linux-${process.arch}`;
const BINDING = 'node_modules/binding';
const RECORD = 'node_modules/.package-lock.json';
const LOCKED = {
  '': { optionalDependencies: {} },
  'node_modules/library': { version: '1.0.0' },
  'node_modules/tool': { version: '1.0.0', dev: true },
  'node_modules/other-binding': { version: '1.0.0', optional: true, os: ['darwin'] },
  [BINDING]: { version: '1.0.0', optional: true, os: ['linux'], cpu: [process.arch] },
  [RUNTIME]: { version: '24.0.0', optional: true, os: 'linux', cpu: process.arch },
};

/**
 * Stands in for npm, which oldest-node.test.ts runs. It fails if it overlaps with itself, skips the package named in
 * SKIP, and installs a Node.js that does not run.
 */
const NPM = `#!${process.execPath}
const fs = require('node:fs');
fs.appendFileSync('calls', '.');
fs.mkdirSync('busy');
setTimeout(() => {
  const locked = Object.entries(JSON.parse(fs.readFileSync('package-lock.json')).packages);
  const packages = locked.filter(([path, { dev, os }]) =>
    path && path !== process.env.SKIP && os?.[0] !== 'darwin' && (!dev || process.argv.includes('--include=dev')));
  fs.rmSync('node_modules', { recursive: true, force: true });
  for (const [path, { version }] of packages) {
    fs.mkdirSync(path + '/bin', { recursive: true });
    fs.writeFileSync(path + '/package.json', JSON.stringify({ version }));
    fs.writeFileSync(path + '/bin/node', '#!/bin/sh\\nexit 1', { mode: 0o755 });
  }
  fs.rmdirSync('busy');
  if (process.env.FAIL) process.exit(1);
  fs.writeFileSync('${RECORD}', JSON.stringify({ packages: Object.fromEntries(packages) }));
}, 200);
`;

function createCheckout() {
  const root = mkdtempSync(join(folder, 'checkout-'));
  const path = (name: string): string => join(root, name);
  const lock = (packages: object): void =>
    writeFileSync(path('package-lock.json'), JSON.stringify({ packages }));
  for (const file of globSync('deploy/*.{mjs,cjs}')) cpSync(file, path(file));
  mkdirSync(path('bin'));
  writeFileSync(path('bin/npm'), NPM, { mode: 0o755 });
  writeFileSync(path('calls'), '');
  lock(LOCKED);
  return {
    root,
    path,
    lock,
    countNpmCalls: (): number => readFileSync(path('calls')).length,
    /** `pretend` is JavaScript that runs first. Resolves with the exit code and the standard error. */
    install({ withTools = false, env = {}, pretend = '' } = {}): Promise<{ code: unknown; output: string }> {
      const script = `${pretend}; import('./deploy/prepare.mjs').then((p) => p.ensureInstalled({ withTools: ${withTools} }))`;
      const options = { cwd: root, env: { PATH: `${path('bin')}:${process.env.PATH}`, ...env } };
      return new Promise((resolve) => {
        execFile(process.execPath, ['-e', script], options, (error, _, stderr) =>
          resolve({ code: error?.code ?? 0, output: stderr }),
        );
      });
    },
  };
}

const INSTALLED = { code: 0, output: 'Installing packages …\n' };
const UNCHANGED = { code: 0, output: '' };

describe('the launcher', () => {
  it('installs once for concurrent starts', async () => {
    const { install, countNpmCalls } = createCheckout();
    const results = await Promise.all([install(), install(), install()]);
    assert.deepEqual(
      results.toSorted((a, b) => a.output.length - b.output.length),
      [UNCHANGED, UNCHANGED, INSTALLED],
    );
    assert.equal(countNpmCalls(), 1);
  });

  it('installs again whenever the packages differ from the lockfile', async () => {
    const { install, lock, path } = createCheckout();
    await install();
    const changes = {
      'an interrupted installation': () => rmSync(path(RECORD)),
      'a damaged record': () => writeFileSync(path(RECORD), '{"packages":'),
      'an old package under a new record, as after npm install --package-lock-only': () =>
        writeFileSync(path(`${RUNTIME}/package.json`), '{"version":"23.0.0"}'),
      'a removed native package': () => rmSync(path(BINDING), { recursive: true }),
      'no packages': () => rmSync(path('node_modules'), { recursive: true }),
      'another version': () => lock({ ...LOCKED, 'node_modules/library': { version: '1.0.1' } }),
      'another hash': () => lock({ ...LOCKED, 'node_modules/library': { version: '1.0.1', integrity: 'x' } }),
      'a package that is no longer locked': () => lock({ ...LOCKED, 'node_modules/library': undefined }),
    };
    for (const [name, change] of Object.entries(changes)) {
      change();
      assert.deepEqual(await install(), INSTALLED, name);
      assert.deepEqual(await install(), UNCHANGED, name);
    }
  });

  it('reports a failure or a skipped package, and repairs both at the next start', async () => {
    const { install } = createCheckout();
    for (const [env, message] of [
      [{ FAIL: '1' }, /npm ci failed \(exit code 1\)\n$/],
      [{ SKIP: BINDING }, /npm did not install node_modules\/binding\./],
    ] as const) {
      const { code, output } = await install({ env });
      assert.match(output, message);
      assert.equal(code, 1);
    }
    assert.deepEqual(await install(), INSTALLED);
  });

  it('adds the tools when they are needed, and keeps them', async () => {
    const { install, path } = createCheckout();
    const withTools = { code: 0, output: 'Installing packages and test tools …\n' };
    await install();
    assert.deepEqual(await install({ withTools: true }), withTools);
    assert.deepEqual(await install(), UNCHANGED);
    rmSync(path(BINDING), { recursive: true });
    assert.deepEqual(await install(), withTools);
  });

  it('does not need the bundled runtime if the system has Node.js 24', async () => {
    const { install } = createCheckout();
    assert.deepEqual(await install({ env: { SKIP: RUNTIME } }), INSTALLED);
    assert.deepEqual(await install(), UNCHANGED);
  });

  it('says in one sentence what an unsupported system needs, and installs nothing', async () => {
    const { install, path } = createCheckout();
    const overrideProperty = (object: string, key: string, value: string): string =>
      `Object.defineProperty(${object}, '${key}', { value: '${value}' });`;
    const onNode = (version: string): string => overrideProperty('process.versions', 'node', version);
    const needsNode24 =
      /^(Installing packages …\n)?Sealgate needs Node\.js 24 or later on this system.* glibc 2\.28.*\n$/;
    for (const [system, sentence] of [
      [{ pretend: overrideProperty('process', 'platform', 'darwin') }, /^Sealgate needs Linux.*\n$/],
      [{ pretend: overrideProperty('process', 'platform', 'win32') }, /^Sealgate needs Linux.*\n$/],
      [{ pretend: onNode('16.20.2') }, /^Sealgate needs Node\.js 18 or later.* 16\.20\.2\.\n$/],
      [{ pretend: onNode('22.0.0') + overrideProperty('process', 'arch', 's390x') }, needsNode24],
      [{ pretend: onNode('22.0.0') }, needsNode24], // As with another C library, the bundled Node.js does not run.
      [{ env: { PATH: path('bin') } }, /^Sealgate needs the program flock.*\n$/],
    ] as const) {
      const { code, output } = await install(system);
      assert.match(output, sentence);
      assert.equal(code, 1);
      assert.equal(existsSync(path('node_modules')), false);
    }
  });

  it('uses a compile cache only where no other user can write', () => {
    const checkout = createCheckout().root;
    const cache = join(checkout, '.build/compile-cache');
    const script = "import('./deploy/prepare.mjs').then((p) => process.stdout.write(p.compileCache() ?? ''))";
    const readCompileCache = (): string =>
      execFileSync(process.execPath, ['-e', script], { cwd: checkout, encoding: 'utf8' });
    mkdirSync(cache, { recursive: true, mode: 0o755 });
    assert.equal(readCompileCache(), cache);
    for (const path of [checkout, join(checkout, '.build'), cache]) {
      chmodSync(path, 0o775);
      assert.equal(readCompileCache(), '', `${path} is writable by its group`);
      chmodSync(path, 0o755);
      chownSync(path, 65534, 0);
      assert.equal(readCompileCache(), '', `${path} belongs to another user`);
      chownSync(path, 0, 0);
    }
    rmSync(cache, { recursive: true });
    symlinkSync(join(folder, 'absent'), cache);
    assert.equal(readCompileCache(), '');
  });
});
