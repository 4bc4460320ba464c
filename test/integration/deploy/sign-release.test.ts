/** A release is signed with GnuPG and verified with the commands in the manual. The key exists only during the test. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type Build, sha256File, writeProvenance } from '../../../deploy/debian/provenance.ts';
import { resolveSource } from '../../../deploy/debian/source.ts';
import { checkRelease } from '../../../deploy/release/check-release.ts';

const PACKAGE = 'sealgate_1.0_amd64.deb';
const ARCHIVE = 'sealgate_1.0_amd64.tar';
const DISK = 'sealgate_1.0_amd64.raw';
const MAINTAINER = 'maintainer@example.org';
const source = resolveSource({ commit: 'HEAD', version: '1.0' });
const home = mkdtempSync(join(tmpdir(), 'sealgate-sign-'));
const env = { ...process.env, GNUPGHOME: home, LC_ALL: 'C' };
const gpg = (...args: string[]): Buffer => execFileSync('gpg', ['--batch', ...args], { env, stdio: 'pipe' });

after(() => {
  execFileSync('gpgconf', ['--kill', 'all'], { env });
  rmSync(home, { recursive: true, force: true });
});

function build(folder: string, name: string, changes: Partial<Build> = {}): void {
  const files = [name, `${name}.cdx.json`].map((file) => join(folder, file));
  for (const file of files) appendFileSync(file, file);
  const inputs = name === PACKAGE ? [] : [join(folder, PACKAGE)];
  writeProvenance(files, { kind: 'test', source, inputs, tools: {}, ...changes });
}

function createRelease(): string {
  const folder = mkdtempSync(join(home, 'release-'));
  for (const name of [PACKAGE, ARCHIVE, DISK]) build(folder, name);
  return folder;
}

function addToSums(folder: string, name: string): void {
  appendFileSync(join(folder, 'SHA256SUMS'), `${sha256File(join(folder, name))}  ${name}\n`);
}

/** Changes the package, and its line in SHA256SUMS to match. */
function replacePackage(folder: string): void {
  const file = join(folder, PACKAGE);
  const sums = join(folder, 'SHA256SUMS');
  const previousHash = sha256File(file);
  appendFileSync(file, 'changed');
  writeFileSync(sums, readFileSync(sums, 'utf8').replace(previousHash, sha256File(file)));
}

describe('signing a release', () => {
  const sign = (folder: string, key = MAINTAINER) =>
    spawnSync(process.execPath, ['deploy/release/sign-release.ts', '--key', key, folder], {
      env,
      encoding: 'utf8',
    });
  const listSignatures = (folder: string): string[] =>
    readdirSync(folder).filter((name) => name.includes('.sign'));

  before(() => {
    for (const address of ['other@example.org', MAINTAINER])
      gpg('--passphrase', '', '--quick-generate-key', address, 'ed25519', 'sign', 'never');
  });

  it('prints its usage for an unknown option or a missing key', () => {
    for (const args of [['--help'], ['--key'], ['--key', MAINTAINER, '--force']]) {
      const { status, stderr } = spawnSync(process.execPath, ['deploy/release/sign-release.ts', ...args], {
        env,
      });
      assert.equal(status, 2);
      assert.equal(stderr.toString().slice(0, 6), 'Usage:');
    }
  });

  it('lets a user verify one downloaded file, and detect a forgery', () => {
    const folder = createRelease();
    const signed = sign(folder);
    assert.equal(signed.status, 0, signed.stderr);
    const fingerprint = /^fpr:+(\w+)/m.exec(gpg('--with-colons', '--list-keys', MAINTAINER).toString())?.[1];
    assert.ok(signed.stdout.includes(`Signed with the key ${fingerprint}\n`), signed.stdout);
    assert.deepEqual(listSignatures(folder), ['SHA256SUMS.sign']);

    const [commands = ''] = /^gpgv [^`]*/m.exec(readFileSync('docs/install/verify.md', 'utf8')) ?? [];
    const verify = (key: string) => {
      writeFileSync(join(folder, 'sealgate-keyring.gpg'), gpg('--export', key));
      return spawnSync('sh', ['-c', commands], { cwd: folder, env, encoding: 'utf8' });
    };
    for (const name of readdirSync(folder))
      if (name.startsWith('sealgate_') && name !== PACKAGE) rmSync(join(folder, name));
    const good = verify(MAINTAINER);
    assert.equal(good.status, 0);
    assert.equal(good.stdout, `${PACKAGE}: OK\n`);
    assert.notEqual(verify('other@example.org').status, 0);
    replacePackage(folder);
    const forged = verify(MAINTAINER);
    assert.match(forged.stderr, /BAD signature/);
    assert.equal(forged.status, 1);
    assert.equal(forged.stdout, '');
  });

  it('leaves no signature if the key is unknown or a file is refused', () => {
    const folder = createRelease();
    const unknown = sign(folder, 'nobody@example.org');
    assert.match(unknown.stderr, /GnuPG could not sign with the key nobody@example.org/);
    appendFileSync(join(folder, DISK), 'changed');
    const changed = sign(folder);
    assert.equal(changed.stderr, `${DISK}: does not match SHA256SUMS\nNothing was signed.\n`);
    assert.equal(unknown.status, 1);
    assert.equal(changed.status, 1);
    assert.deepEqual(listSignatures(folder), []);
  });
});

describe('the release check rejects a folder', () => {
  const itRefuses = (what: string, change: (folder: string) => void, problem: RegExp) =>
    it(what, () => {
      const folder = createRelease();
      change(folder);
      assert.throws(() => checkRelease(folder), problem);
    });
  const rebuilt = (changes: Partial<Build>) => (folder: string) => build(folder, DISK, changes);
  const addFile = (name: string) => (folder: string) => writeFileSync(join(folder, name), '');

  itRefuses('if a file is missing', (folder) => rmSync(join(folder, ARCHIVE)), /tar: no such file/);
  itRefuses('if a file is not listed', addFile('sealgate_1.0_arm64.deb'), /arm64.deb: not listed/);
  itRefuses('if a file is listed twice', (folder) => addToSums(folder, DISK), /raw is listed twice/);
  itRefuses('if SHA256SUMS is empty', addFile('SHA256SUMS'), /SHA256SUMS:1: not a hash/);
  itRefuses(
    'if SHA256SUMS was adapted to a changed file',
    replacePackage,
    /deb: missing, or not the file that/,
  );
  itRefuses(
    'if a file was added to SHA256SUMS',
    (folder) => {
      addFile('install.sh')(folder);
      addToSums(folder, 'install.sh');
    },
    /install.sh: has no provenance/,
  );
  itRefuses(
    'with uncommitted changes',
    rebuilt({ source: { ...source, dirty: true } }),
    /raw: built with uncommitted/,
  );
  itRefuses(
    'with files from two commits',
    rebuilt({ source: { ...source, commit: 'HEAD' } }),
    /different commits/,
  );
  itRefuses(
    'with files of two versions',
    rebuilt({ source: { ...source, version: '1.1' } }),
    /raw: version 1.1/,
  );
  itRefuses('with a trial build', rebuilt({ source: { ...source, trial: true } }), /raw: built with --trial/);
  itRefuses('if an npm package is not listed', addFile('sealgate-1.0.tgz'), /tgz: not listed/);
  itRefuses('with a quick build', rebuilt({ parameters: { quick: true } }), /raw: built with --quick/);
  itRefuses(
    'with a build that used --commit',
    rebuilt({ parameters: { scriptsSha256: 'a' } }),
    /raw: built with --commit/,
  );
  itRefuses(
    'if an image contains another package',
    (folder) => build(folder, PACKAGE),
    /tar: built from a package/,
  );
});
