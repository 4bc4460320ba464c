/**
 * The root installer, with the real apt and dpkg on a Debian tree in a scratch folder, behind a socket like systemd's.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createInstaller } from '#node/host/upgrade/installer.ts';
import { until } from '#test/support/gateway/until.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-installer-'));
const [folder, stateFolder, socket] = ['packages', 'state', 'socket'].map((name) => join(root, name)) as [
  string,
  string,
  string,
];
const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', APT_CONFIG: join(root, 'apt.conf'), DPKG_ROOT: root };
const DPKG = [`--root=${root}`, `--log=${root}/dpkg.log`, '--force-not-root', '--force-unsafe-io'];
const installer = createInstaller(socket);
const server = createServer({ pauseOnConnect: true }, (connection) => {
  const args = ['deploy/debian/upgrade/install-newer.sh', folder, stateFolder];
  spawn('sh', args, { env, stdio: [connection, connection, 'ignore'] }).on('exit', () =>
    connection.destroy(),
  );
});

function writeFileWithFolders(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true, mode: 0o755 });
  writeFileSync(join(root, path), text);
}

function buildPackage(version: string, { name = 'sealgate', more = '', to = folder } = {}): string {
  const architecture = execFileSync('dpkg', ['--print-architecture'], { encoding: 'utf8' });
  writeFileWithFolders(
    'tree/DEBIAN/control',
    `Package: ${name}\nVersion: ${version}\nArchitecture: ${architecture}${more}Maintainer: a\nDescription: a\n`,
  );
  const file = join(to, `${name}_${version}.deb`);
  execFileSync('dpkg-deb', ['-Znone', '--build', join(root, 'tree'), file], { stdio: 'ignore' });
  chmodSync(file, 0o644);
  return file;
}

async function installAndWait(version: string) {
  await installer.install(version);
  await until(
    async () => (await installer.getLastInstallation())?.status !== 'running',
    60_000,
    () => 'the installation has not ended',
  );
  return installer.getLastInstallation();
}

describe('the installer', { skip: !existsSync('/usr/bin/apt-get') && 'needs Debian' }, () => {
  before(async () => {
    const folders =
      'packages state etc/apt/preferences.d var/lib/dpkg var/log/apt var/cache/apt/archives/partial var/lib/apt/lists/partial';
    for (const name of folders.split(' ')) mkdirSync(join(root, name), { recursive: true, mode: 0o755 });
    writeFileWithFolders(
      'apt.conf',
      `Dir "${root}";\nDir::State::status "${root}/var/lib/dpkg/status";\nDPkg::Options { ${DPKG.map((option) => `"${option}";`).join(' ')} };\n`,
    );
    execFileSync('dpkg', [...DPKG, '--install', buildPackage('2.0')], { env, stdio: 'ignore' });
    buildPackage('1.0');
    buildPackage('3.0');
    buildPackage('4.0', { more: 'Depends: nowhere\n' });
    buildPackage('5.0', { name: 'other' });
    chmodSync(buildPackage('6.0'), 0o664);
    symlinkSync(buildPackage('7.0', { to: root }), join(folder, 'link.deb'));
    await new Promise<void>((resolve) => server.listen(socket, resolve));
  });
  after(() => {
    server.close();
    rmSync(root, { recursive: true });
  });

  it('offers newer versions of this package only, and no file that others can change or replace', async () => {
    assert.deepEqual(await installer.listVersions(), ['3.0', '4.0']);
    for (const writableFolder of [folder, root]) {
      chmodSync(writableFolder, 0o775);
      assert.deepEqual(await installer.listVersions(), [], writableFolder);
      chmodSync(writableFolder, 0o755);
    }
  });

  it('accepts only an available version', async () => {
    for (const requested of ['1.0', '5.0', '6.0', '3.*', '3.0 other', join(root, 'sealgate_7.0.deb'), ''])
      await assert.rejects(installer.install(requested), /refuses: this version is not available/, requested);
    assert.equal(await installer.getLastInstallation(), null);
  });

  it('reports the result of an installation', async () => {
    assert.match((await installAndWait('4.0'))?.problem ?? '', /Depends: nowhere/);
    assert.partialDeepStrictEqual(await installAndWait('3.0'), { version: '3.0', status: 'done' });
    assert.deepEqual(await installer.listVersions(), ['4.0']);
  });

  it('does not report an installation as running forever after a power cut', async () => {
    writeFileWithFolders('state/last', '4.0 1 running\n');
    assert.match((await installer.getLastInstallation())?.problem ?? '', /was interrupted/);
  });

  it('reports when it cannot be reached', () =>
    assert.rejects(createInstaller(join(root, 'none')).getLastInstallation(), /cannot be reached/));
});
