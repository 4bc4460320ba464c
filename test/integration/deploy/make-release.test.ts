/** What `npm run release` refuses, in a scratch project. None of these tests gets as far as a build. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { canBuildDiskImage } from '../../../deploy/disk-image/build-disk-image.ts';
import { findVersionProblems } from '../../../deploy/release/check-version.ts';
import { upstreamProject } from './upstream-project.ts';

const SCRIPT = resolve('deploy/release/make-release.ts');
const NOTES = 'docs/releases/1.2.3.md';
/** Tools that the scratch project replaces with scripts that always fail. */
const FAILING_TOOLS = [
  'c++',
  'dpkg-shlibdeps',
  'mcopy',
  'mmdebstrap',
  'npm',
  'sfdisk',
  'skopeo',
  'umoci',
  'zstd',
];

/** A clean checkout that is ready to be released as 1.2.3. */
async function releasableProject(test: TestContext) {
  const project = await upstreamProject(test);
  const { folder, write, run } = project;
  const readJson = (file: string) => JSON.parse(readFileSync(join(folder, file), 'utf8'));
  const setVersion = (file: string, version: string): void => write(file, { ...readJson(file), version });
  for (const file of ['package.json', 'admin-ui/package.json']) setVersion(file, '1.2.3');
  const setAuthor = (author?: string): void => write('package.json', { ...readJson('package.json'), author });
  setAuthor('The maintainers <team@sealgate.internal>');
  const locked = { version: '1.2.3' };
  write('package-lock.json', { ...locked, packages: { '': locked, 'admin-ui': locked } });
  write('CHANGELOG.md', `# Changelog\n\n## 1.2.3\n\n[Release notes](${NOTES})\n\n## 1.2.2\n`);
  write(NOTES, '# Sealgate 1.2.3\n');
  write('.gitignore', '.build\n.npm\n');
  for (const tool of FAILING_TOOLS) write(`fakes/${tool}`, '#!/bin/sh\nexit 1\n');
  await run('git', ['init']);
  await run('git', ['add', '.']);
  await run('git', ['-c', 'user.name=a', '-c', 'user.email=a@b.example', 'commit', '-m', 'x']);
  return {
    ...project,
    setVersion,
    setAuthor,
    async assertRefused(args: string[], ...problems: RegExp[]): Promise<string> {
      const { code, output } = await run(process.execPath, [SCRIPT, ...args]);
      for (const problem of [...problems, /No release was made\.\n$/]) assert.match(output, problem);
      assert.equal(code, 1);
      assert.equal(output.includes('Building'), false);
      return output;
    },
  };
}

describe('npm run release', () => {
  it('names every disagreement about the version', async (test) => {
    const { folder, write, setVersion } = await releasableProject(test);
    assert.deepEqual(findVersionProblems(folder, 'v1.2.3'), []);
    setVersion('admin-ui/package.json', '1.2.3-dev');
    setVersion('package-lock.json', '1.2.3-dev');
    write('CHANGELOG.md', `## Unreleased\n\n## 1.2.3\n\n[Release notes](${NOTES})\n`);
    write(NOTES, '# Sealgate 1.2.30\n\n**This version has not been released yet.**\n');
    assert.deepEqual(findVersionProblems(folder, 'v1.2.4'), [
      'the tag is v1.2.4, not v1.2.3',
      'admin-ui/package.json: its version is not 1.2.3',
      'package-lock.json: its version is not 1.2.3',
      'CHANGELOG.md: the first section is not 1.2.3',
      `CHANGELOG.md: the first section does not link to ${NOTES}`,
      `${NOTES}: the title is not "Sealgate 1.2.3"`,
      `${NOTES}: says that the version has not been released yet`,
    ]);
    setVersion('package.json', '1.2.4');
    assert.ok(findVersionProblems(folder).includes('docs/releases/1.2.4.md: no such file'));
  });

  it('refuses a placeholder or a missing address as the maintainer', async (test) => {
    const { folder, setAuthor, assertRefused, url } = await releasableProject(test);
    for (const author of [undefined, 'Team', 'Team <a@example.org>', 'Team <a@mail.invalid>']) {
      setAuthor(author);
      assert.match(findVersionProblems(folder).join(), /^package\.json: the author /, author);
    }
    setAuthor('Sealgate developers <sealgate@users.noreply.example>');
    await assertRefused(['--git-host', url], /the author .* is a placeholder/);
  });

  it('refuses uncommitted changes and a non-empty output folder, and a development version except in a trial build', async (test) => {
    const { write, setVersion, assertRefused, url } = await releasableProject(test);
    setVersion('package.json', '1.2.3-dev');
    write('.build/release/SHA256SUMS', '');
    const commonProblems = [/release is not empty/, /uncommitted changes:\n M package\.json/];
    await assertRefused(['--git-host', url], ...commonProblems, /1\.2\.3-dev is not a release version/);
    assert.doesNotMatch(await assertRefused(['--trial'], ...commonProblems), /release version/);
  });

  it('names all missing tools at once', async (test) => {
    const { folder, run, url } = await releasableProject(test);
    const path = join(folder, '.build/bin');
    mkdirSync(path, { recursive: true });
    for (const tool of ['sh', 'git']) symlinkSync(`/usr/bin/${tool}`, join(path, tool));
    const { code, output } = await run('env', [`PATH=${path}`, process.execPath, SCRIPT, '--git-host', url]);
    assert.match(output, /^tools are missing: apt-get install npm .* umoci .* mtools .* etcd-server /);
    assert.equal(code, 1);
  });

  it('builds nothing if an upstream check cannot run', {
    skip: !canBuildDiskImage() && 'needs root on x86-64',
  }, async (test) => {
    const project = await releasableProject(test);
    project.dropConnections();
    await project.assertRefused(
      ['--git-host', project.url],
      /not checked TLS roots/,
      /upstream check did not pass/,
    );
    assert.equal(existsSync(join(project.folder, '.build')), false);
  });

  it('prints its usage for an unknown option, and for a trial build of a tag', () => {
    for (const args of [['--force'], ['--trial', '--tag', 'v1.2.3']]) {
      const { status, stderr } = spawnSync(process.execPath, [SCRIPT, ...args], {
        cwd: tmpdir(),
        encoding: 'utf8',
      });
      assert.equal(status, 2);
      assert.equal(stderr.slice(0, 6), 'Usage:');
    }
  });
});
