/** Uses the real dpkg with packages that contain only `preinst` and a program hash, in a folder that stands in for the machine. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { normaliseTree, writeTreeFile } from '../../../../deploy/debian/tree.ts';

const SETTINGS = 'etc/sealgate/sealgate.yaml';

describe('a downgrade to an older package', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-preinst-'));
  after(() => rmSync(folder, { recursive: true }));

  function buildPackage(version: string, program: string): string {
    const tree = join(folder, version);
    const preinst = readFileSync('deploy/debian/preinst', 'utf8')
      .replaceAll('@VERSION@', version)
      .replaceAll('@PROGRAM@', program)
      .replace(/(?<!data:) (?=\/(var|etc|usr)\/)/g, ' $DPKG_ROOT');
    writeTreeFile(
      tree,
      'DEBIAN/control',
      `Package: sealgate\nVersion: ${version}\nArchitecture: all\nMaintainer: x\nDescription: x\n`,
    );
    writeTreeFile(tree, 'DEBIAN/conffiles', `/${SETTINGS}\n`);
    writeTreeFile(tree, 'DEBIAN/preinst', preinst, 0o755);
    writeTreeFile(tree, SETTINGS, 'data: /var/lib/sealgate\n');
    writeTreeFile(tree, 'usr/lib/sealgate/program.sha256', `${program}\n`);
    normaliseTree(tree, 0);
    execFileSync('dpkg-deb', ['-Znone', '--root-owner-group', '-b', tree, `${tree}.deb`]);
    return `${tree}.deb`;
  }
  const olderWithOtherProgram = buildPackage('1', 'a');
  const olderWithSameProgram = buildPackage('2', 'b');
  const newest = buildPackage('3', 'b');

  /** A machine with the newest package and these files. Its dpkg returns whether it succeeded. */
  function createMachine(files: Record<string, string>) {
    const root = mkdtempSync(join(folder, 'machine-'));
    writeTreeFile(root, 'var/lib/dpkg/status', '');
    const dpkg = (args: string[], env = {}): boolean => {
      const inFolder = [
        `--root=${root}`,
        `--log=${root}/log`,
        '--force-not-root,script-chrootless,unsafe-io',
      ];
      const { status, stderr } = spawnSync('dpkg', [...inFolder, ...args], {
        env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', ...env },
        encoding: 'utf8',
      });
      if (status !== 0) assert.match(stderr, /may be unable to read its data/);
      return status === 0;
    };
    assert.ok(dpkg(['-i', newest]));
    for (const [path, text] of Object.entries(files)) writeTreeFile(root, path, text);
    return dpkg;
  }
  const DATA = { 'var/lib/sealgate/queue/mail': '' };

  it('is refused if data exists, even after a removal, unless the administrator forces it', () => {
    const dpkg = createMachine(DATA);
    assert.equal(dpkg(['-i', olderWithOtherProgram]), false);
    dpkg(['-r', 'sealgate']);
    assert.equal(dpkg(['-i', olderWithOtherProgram]), false);
    assert.equal(dpkg(['-i', olderWithOtherProgram], { SEALGATE_DOWNGRADE: 'yes' }), true);
    assert.equal(dpkg(['-i', newest]), true);
  });
  it('is refused if the data may be stored elsewhere', () => {
    assert.equal(createMachine({ [SETTINGS]: 'data: /srv/mail\n' })(['-i', olderWithOtherProgram]), false);
  });
  it('is accepted if it contains the same program', () =>
    assert.equal(createMachine(DATA)(['-i', olderWithSameProgram]), true));
  it('is accepted if there is no data', () =>
    assert.equal(createMachine({})(['-i', olderWithOtherProgram]), true));
});
