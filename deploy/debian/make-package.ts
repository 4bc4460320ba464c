/**
 * `npm run package`: the Debian package, with everything that the gateway runs on. The same commit gives the same octets.
 *
 *   npm pack + packages of the lockfile ─▶ /usr/lib/sealgate ─▶ .build/packages/sealgate_VERSION_ARCHITECTURE.deb
 *
 * Needs npm, `dpkg-deb` and a C++ compiler. Times in the package are those of the commit.
 */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  globSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { billOfMaterials } from './bill-of-materials.ts';
import { manualPage } from './manual-page.ts';

const HERE = fileURLToPath(new URL('./', import.meta.url));
const ROOT = join(HERE, '../..');
const OUT = join(ROOT, '.build/packages');
const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64' };
/** What the launcher of npm needs and this package does not; headers of Node; the compiler, which is a peer of a package. */
const LEFT_OUT = ['deploy', 'node_modules/node-linux-*/{include,share}', 'node_modules/typescript'];
const NPM = ['--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];

const run = (cwd: string, program: string, ...words: string[]): string =>
  execFileSync(program, words, {
    cwd,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    maxBuffer: 2 ** 28,
  });

const { version, description } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
  version: string;
  description: string;
};
const architecture = ARCHITECTURES[process.arch];
if (!architecture) throw new Error(`no package for ${process.arch}`);
const seconds = process.env.SOURCE_DATE_EPOCH ?? run(ROOT, 'git', 'log', '-1', '--format=%ct').trim();

const tree = join(OUT, 'tree');
const program = join(tree, 'usr/lib/sealgate');
const papers = join(tree, 'usr/share/doc/sealgate');

/** With the file's name as it is there: `@NAME@` in it is replaced. */
function put(from: string, to: string, mode: number, names: Readonly<Record<string, string>> = {}): void {
  const text = readFileSync(join(HERE, from), 'utf8').replace(/@([A-Z]+)@/g, (_, name) => names[name]!);
  write(to, text, mode);
}

function write(to: string, content: string | Uint8Array, mode = 0o644): void {
  const path = join(tree, to);
  mkdirSync(join(path, '..'), { recursive: true });
  writeFileSync(path, content);
  chmodSync(path, mode);
}

/** What npm would install, with the exact packages of the lockfile. */
function putProgram(): void {
  run(ROOT, 'npm', 'pack', '--loglevel=error', '--pack-destination', tree);
  const [packed] = globSync('*.tgz', { cwd: tree });
  const archive = join(tree, packed!);
  run(program, 'tar', '-xzf', archive, '--strip-components=1');
  rmSync(archive);
  mkdirSync(join(program, 'admin-ui'), { recursive: true });
  for (const file of ['package-lock.json', 'admin-ui/package.json'])
    copyFileSync(join(ROOT, file), join(program, file));
  run(program, 'npm', 'ci', '--omit=dev', '--workspaces=false', '--prefer-offline', ...NPM);
  run(program, process.execPath, 'dist/main.js', 'hsm', 'build');
  write('usr/share/doc/sealgate/sbom.cdx.json', billOfMaterials(program, Number(seconds)));
  for (const pattern of [...LEFT_OUT, 'package-lock.json', 'admin-ui/package.json'])
    for (const path of globSync(pattern, { cwd: program })) rmSync(join(program, path), { recursive: true });
}

function putPapers(): void {
  for (const name of globSync('docs/*.md', { cwd: ROOT }))
    copyFileSync(join(ROOT, name), join(papers, name.slice('docs/'.length)));
  const licences = globSync('**/{LICEN[CS]E,COPYING,NOTICE}*', { cwd: program })
    .filter((path) => statSync(join(program, path)).isFile())
    .sort();
  const texts = licences.map((path) => `${path}\n\n${readFileSync(join(program, path), 'utf8').trim()}\n`);
  write('usr/share/doc/sealgate/copyright', texts.join(`\n${'-'.repeat(80)}\n`));
  const changes = readFileSync(join(ROOT, 'CHANGELOG.md'));
  write('usr/share/doc/sealgate/changelog.gz', gzipSync(changes, { level: 9 }));
  write('usr/share/man/man1/sealgate.1.gz', gzipSync(manualPage(ROOT, Number(seconds)), { level: 9 }));
}

function putControl(): void {
  const kilobytes = Number(run(tree, 'du', '-sk', '--apparent-size', '.').split('\t')[0]);
  const control = `Package: sealgate
Version: ${version}
Architecture: ${architecture}
Maintainer: Sealgate developers <sealgate@users.noreply.example>
Installed-Size: ${kilobytes}
Depends: adduser, init-system-helpers (>= 1.54), debconf | debconf-2.0, libc6 (>= 2.28), libstdc++6 (>= 8)
Recommends: etcd-server, iproute2
Suggests: chromium
Section: mail
Priority: optional
Description: ${description.replace(/\.$/, '')}
 Sealgate stands between a company's mail server and the Internet. Mail that leaves is signed and encrypted, mail that comes in
 is decrypted and checked, by rules, for people who keep the mail program that they have.
`;
  write('DEBIAN/control', control);
  write('DEBIAN/conffiles', '/etc/sealgate/sealgate.yaml\n');
  for (const name of ['preinst', 'postinst', 'prerm', 'postrm'])
    put(name, `DEBIAN/${name}`, 0o755, { VERSION: version });
  put('templates', 'DEBIAN/templates', 0o644);
}

/** Modes as Debian has them, whatever the umask here is; and one time for all, since `dpkg-deb` only lowers later ones. */
function straighten(path: string): void {
  const found = lstatSync(path);
  if (found.isSymbolicLink()) return;
  chmodSync(path, found.isDirectory() || found.mode & 0o100 ? 0o755 : 0o644);
  if (found.isDirectory()) for (const name of readdirSync(path)) straighten(join(path, name));
}

rmSync(tree, { recursive: true, force: true });
for (const folder of [program, papers]) mkdirSync(folder, { recursive: true });
putProgram();
putPapers();
put('sealgate.sh', 'usr/bin/sealgate', 0o755, { NODE: `node-linux-${process.arch}` });
put('sealgate.service', 'usr/lib/systemd/system/sealgate.service', 0o644);
put('sealgate-network.service', 'usr/lib/systemd/system/sealgate-network.service', 0o644);
put('sealgate.yaml', 'etc/sealgate/sealgate.yaml', 0o644);
putControl();
straighten(tree);
run(tree, 'find', '.', '-exec', 'touch', '--no-dereference', '--date', `@${seconds}`, '{}', '+');
const file = join(OUT, `sealgate_${version}_${architecture}.deb`);
execFileSync('dpkg-deb', ['--root-owner-group', '-Zzstd', '-z9', '--build', tree, file], {
  env: { ...process.env, SOURCE_DATE_EPOCH: seconds },
  stdio: ['ignore', 'ignore', 'inherit'],
});
rmSync(tree, { recursive: true });
console.log(file);
