/**
 * The package version that is derived from git, and its order under dpkg.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { resolveSource } from '../../../../deploy/debian/source.ts';

function assertAscending(versions: readonly string[]): void {
  for (const [index, later] of versions.slice(1).entries())
    assert.equal(spawnSync('dpkg', ['--compare-versions', versions[index]!, 'lt', later]).status, 0, later);
}

describe('the version of a package', () => {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-version-'));
  after(() => rmSync(root, { recursive: true }));
  const env = { PATH: process.env.PATH, GIT_COMMITTER_DATE: '2026-01-01T00:00:00Z' };
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b.example', ...args], { cwd: root, env });
  const commit = () => git('commit', '-q', '--allow-empty', '-m', 'x');
  const resolveVersion = (): string => resolveSource({}, root).version;
  git('init', '-q');
  writeFileSync(join(root, 'package.json'), '{"version":"0.1.0"}');
  git('add', '.');
  for (let count = 0; count < 9; count++) commit();

  it('increases with each commit in the same second, with uncommitted changes, and with a release', () => {
    const versions = ['0.1.0', resolveVersion()];
    writeFileSync(join(root, 'new.txt'), '');
    versions.push(resolveVersion());
    git('add', '.');
    commit();
    versions.push(resolveVersion(), '0.1.1');
    assert.match(versions.join(' '), /\+9\.g\w{8} 0\.1\.0\+9\.g\w{8}\.dirty 0\.1\.0\+10\.g\w{8} /);
    assertAscending(versions);
    assert.equal(resolveSource({ commit: 'HEAD~' }, root).version, versions[1]);
  });

  it('sorts a prerelease after earlier releases and before its own', () => {
    const versions = [resolveVersion()];
    for (const release of ['1.0.0-dev', '1.0.0-dev', '1.0.0-rc.1', '1.0.0']) {
      writeFileSync(join(root, 'package.json'), JSON.stringify({ version: release }));
      git('add', '.');
      commit();
      versions.push(resolveVersion());
    }
    assert.match(versions[1]!, /^1\.0\.0~dev\+11\.g\w{8}$/);
    assertAscending(versions.toSpliced(-1, 0, '1.0.0'));
  });

  it('is rejected if it is not valid for dpkg, a file name or a script', () => {
    for (const invalid of ['v1', '1 2', '1/../2', '1"$(x)', ''])
      assert.throws(() => resolveSource({ version: invalid }, root), /is not a valid version/);
  });

  it('is not guessed in a shallow clone', () => {
    git('clone', '-q', '--depth=1', `file://${root}`, 'shallow');
    assert.throws(() => resolveSource({}, join(root, 'shallow')), /shallow/);
    assert.equal(resolveSource({ version: '2.0~rc1' }, join(root, 'shallow')).version, '2.0~rc1');
  });
});
