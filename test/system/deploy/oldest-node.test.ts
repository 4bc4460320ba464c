/**
 * A fresh clone of the last commit on Node.js 18, whose npm skips the native parts of the build tools.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { before, describe, it } from 'node:test';
import { runTryOut } from '#test/support/e2e/demo-gateway.ts';
import { assertProtectsMail, env, folder } from './installed-package.ts';

const NODE_12 = resolve('.build/node12/bin');
const NODE_18 = resolve('.build/node18/bin');
const clone = join(folder, 'clone');
const binding = join(clone, `node_modules/@rolldown/binding-linux-${process.arch}-gnu`);

const withNode = (bin: string) => ({ ...env, PATH: `${bin}:${env.PATH}`, npm_config_prefer_offline: 'true' });
const skipWithout = (bin: string) => ({ skip: !existsSync(bin) && 'needs micromamba, to install Node.js' });

function run(bin: string, program: string, ...args: string[]): { status: number | null; stderr: string } {
  return spawnSync(program, args, { cwd: clone, env: withNode(bin), encoding: 'utf8' });
}

/** Returns the standard error, on which the launcher reports its steps. */
function npm(...args: string[]): string {
  const { status, stderr } = run(NODE_18, 'npm', ...args);
  assert.equal(status, 0, stderr);
  return stderr;
}

const prepareStart = (): string => npm('start', '--', '--help');

before(() => execFileSync('git', ['clone', '--quiet', '--shared', '.', clone]));

describe('on Node.js 12', skipWithout(NODE_12), () => {
  it('the commands name the version that they need', () => {
    const sentence = /^Sealgate needs Node\.js 18 or later, but this is Node\.js 12\.[\d.]+\n$/;
    for (const [program, ...args] of [
      ['npm', '--silent', 'start'],
      ['npm', '--silent', 'test'],
      ['node', 'deploy/sealgate.mjs', 'start'],
    ]) {
      const { status, stderr } = run(NODE_12, program!, ...args);
      assert.match(stderr, sentence);
      assert.equal(status, 1);
    }
  });
});

describe('on Node.js 18', skipWithout(NODE_18), () => {
  it("refuses a runtime that does not have the lockfile's hash", (test) => {
    const file = join(clone, 'package-lock.json');
    const original = readFileSync(file, 'utf8');
    test.after(() => writeFileSync(file, original));
    const lockfile = JSON.parse(original);
    lockfile.packages[`node_modules/node-linux-${process.arch}`].integrity = `sha512-${'A'.repeat(86)}==`;
    writeFileSync(file, JSON.stringify(lockfile));
    const { status, stderr } = run(NODE_18, 'npm', 'start');
    assert.match(stderr, /EINTEGRITY.*The download of Node\.js 24 failed/s);
    assert.equal(status, 1);
  });

  it('`npm start` installs, builds, and signs and encrypts a message', async () => {
    assert.match(prepareStart(), /Installing packages.*Building the admin UI/s);
    await assertProtectsMail(await runTryOut(['npm', 'run', '--'], { cwd: clone, env: withNode(NODE_18) }));
  });

  it('neither installs nor builds at the next start', () => {
    assert.doesNotMatch(prepareStart(), /Installing|Building/);
  });

  it('repairs an installation that lacks the native build tools, as release 1.0.0 left it', () => {
    npm('ci', '--ignore-scripts', '--omit=dev');
    assert.equal(existsSync(binding), false);
    assert.match(prepareStart(), /Installing packages/);
    assert.equal(existsSync(binding), true);
  });

  it("completes the user's own `npm ci`", () => {
    npm('ci');
    assert.equal(existsSync(join(clone, 'dist/main.js')), true);
    assert.doesNotMatch(prepareStart(), /Installing|Building/);
  });
});
