/**
 * The npm tarball: its contents, and that it runs once installed.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { Sbom } from '../../../deploy/debian/bill-of-materials.ts';
import { listPackageFolders } from '../../../deploy/debian/components.ts';
import { packageName, readLockfile } from '../../../deploy/debian/lockfile.ts';
import { buildTarball } from '../../../deploy/npm/build-tarball.ts';
import { folder, install, npm, protectsMail } from './installed-package.ts';

const ADD_IN_ICON = 'node/partners/add-in/assets/outlook/logo-32.png';

const readJson = (...path: string[]) => JSON.parse(readFileSync(join(...path), 'utf8'));

describe('the package', () => {
  const installed = join(folder, 'node_modules/sealgate');
  let tarball: string;

  it('contains the program and the licences of everything in it', () => {
    tarball = buildTarball({ out: folder, version: '1', repository: 'https://git.example/owner/name' });
    install(tarball);
    const files = globSync('**/*.*', { cwd: installed, exclude: ['node_modules'] });
    for (const wanted of ['dist/main.js', 'dist/licenses.md', 'admin-ui/dist/licenses.md', ADD_IN_ICON])
      assert.ok(files.includes(wanted), wanted);
    assert.deepEqual(
      files
        .filter((name) => /\.(ts|tsx|png|eml|map)$|^test|^data/.test(name))
        .filter((name) => !/^admin-ui\/dist\/manual\/images\/|^node\/.*\/assets\/.*\.png$/.test(name)),
      [],
    );
    assert.match(npm(folder, 'exec', '--offline', '--', 'sealgate', '--version'), /^\d+\.\d+\.\d+/);
  });

  it('installs the versions in the lockfile, as its bill of materials says', () => {
    const lockfile = readLockfile('.');
    const { components }: Sbom = readJson(`${tarball}.cdx.json`);
    const described = components.map(({ name, version }) => `${name} ${version}`);
    const fetched = listPackageFolders(folder).filter((path) => !path.startsWith('node_modules/sealgate'));
    assert.deepEqual(fetched.map(packageName), [`node-linux-${process.arch}`, 'pkcs11js']);
    const bundled = listPackageFolders(installed);
    for (const path of [...bundled, ...fetched]) {
      const { version } = readJson(fetched.includes(path) ? folder : installed, path, 'package.json');
      assert.equal(version, lockfile[path]?.version, path);
      assert.ok(described.includes(`${packageName(path)} ${version}`), path);
    }
    const paths = components.flatMap(({ properties = [] }) => properties.map(({ value }) => value));
    assert.deepEqual(
      paths.filter((path) => !existsSync(join(installed, path))),
      [],
    );
  });

  it('can be published with provenance, unlike the checkout', () => {
    const manifest = readJson(installed, 'package.json');
    assert.equal(manifest.private, undefined);
    assert.equal(readJson('package.json').private, true);
    assert.equal(manifest.repository.url, 'git+https://git.example/owner/name.git');
  });

  it('runs as another user, and protects mail', protectsMail);
});
