/** Assembles the root file system in a folder: Debian, the package, the content of `files/` and the console program. */
import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  copyFileSync,
  cpSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import { writeTreeFile } from '../debian/tree.ts';
import type { Identifiers } from './identifiers.ts';

const SCRIPT_DIR = fileURLToPath(new URL('./', import.meta.url));
const KERNEL_OPTIONS = 'console=ttyS0,115200 console=tty0 loglevel=3';
const ENABLED_UNITS = [
  'systemd-networkd',
  'systemd-resolved',
  'systemd-timesyncd',
  'sealgate',
  'sealgate-network',
  'sealgate-console',
];
const WEB_SETTINGS = `
# Makes the admin UI reachable from other machines. To limit it to one network, set this machine's address on it.
web:
  address: 0.0.0.0
  tls: own-ca
`;
/** Backups and caches left by the installation. */
const EXCLUDED_PATTERNS = [
  'tmp/*',
  'run/*',
  'var/lib/dpkg/*-old',
  'var/cache/debconf/*-old',
  'var/cache/ldconfig/aux-cache',
  'var/lib/dbus/machine-id',
  'var/lib/etcd/*',
];

interface RootTreeInputs {
  readonly base: string;
  readonly debianPackage: string;
  readonly identifiers: Identifiers;
  readonly epochSeconds: number;
}

/** Replaces each `@NAME@` placeholder in the files. */
function installFiles(tree: string, replacements: Readonly<Record<string, string>>): void {
  for (const name of globSync('**', { cwd: join(SCRIPT_DIR, 'files') })) {
    const from = join(SCRIPT_DIR, 'files', name);
    if (statSync(from).isDirectory()) continue;
    const text = readFileSync(from, 'utf8').replace(
      /@([A-Z]+)@/g,
      (_, placeholder) => replacements[placeholder]!,
    );
    writeTreeFile(tree, name, text, text.startsWith('#!') ? 0o755 : 0o644);
  }
}

async function installConsole(tree: string): Promise<void> {
  const folder = join(tree, 'usr/local/lib/sealgate-console');
  const output = { file: join(folder, 'console.mjs'), format: 'esm', minify: 'dce-only' } as const;
  // Omit source paths, which would reveal the checkout's location.
  await build({
    input: join(SCRIPT_DIR, 'console/main.ts'),
    platform: 'node',
    experimental: { attachDebugInfo: 'none' },
    output,
  });
  // Written rather than copied, because a copy would keep the checkout's timestamps.
  for (const name of ['rolldown', 'zod'])
    writeFileSync(
      join(folder, `${name}-license.txt`),
      readFileSync(join(SCRIPT_DIR, '../../node_modules', name, 'LICENSE')),
    );
}

export async function buildRootTree(
  tree: string,
  { base, debianPackage, identifiers, epochSeconds }: RootTreeInputs,
): Promise<void> {
  const runInTree = createTreeRunner(tree, epochSeconds);
  mkdirSync(tree);
  execFileSync('tar', ['--numeric-owner', '--xattrs', '--xattrs-include=*', '-xpf', base, '-C', tree]);
  copyFileSync(debianPackage, join(tree, 'tmp/sealgate.deb'));
  runInTree('dpkg', '--force-unsafe-io', '--log=/dev/null', '--install', '/tmp/sealgate.deb');
  appendFileSync(join(tree, 'etc/sealgate/sealgate.yaml'), WEB_SETTINGS);

  installFiles(tree, { ROOT: identifiers.root, EFI: identifiers.efi, KERNEL: KERNEL_OPTIONS });
  await installConsole(tree);
  configureSystemd(tree, runInTree);
  prepareBootLoader(tree);
  for (const path of globSync(EXCLUDED_PATTERNS, { cwd: tree }))
    rmSync(join(tree, path), { recursive: true });
}

type RunInTree = (...args: string[]) => void;

function createTreeRunner(tree: string, epochSeconds: number): RunInTree {
  const env = {
    PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
    DEBIAN_FRONTEND: 'noninteractive',
    SOURCE_DATE_EPOCH: String(epochSeconds),
  };
  // No network, and no mount or process outlives the command.
  const isolation = ['--net', '--pid', '--fork', '--mount-proc', `--root=${tree}`];
  return (...args) =>
    void execFileSync('unshare', [...isolation, ...args], { env, stdio: ['ignore', 'ignore', 'inherit'] });
}

function configureSystemd(tree: string, runInTree: RunInTree): void {
  runInTree('systemctl', '--quiet', 'enable', ...ENABLED_UNITS);
  runInTree('systemctl', '--quiet', 'disable', 'etcd');
  runInTree('systemctl', '--quiet', 'mask', 'etcd'); // The gateway starts its own.
  // This generator would also expose SSH to the hypervisor.
  mkdirSync(join(tree, 'etc/systemd/system-generators'), { recursive: true });
  symlinkSync('/dev/null', join(tree, 'etc/systemd/system-generators/systemd-ssh-generator'));
  symlinkSync('../run/systemd/resolve/stub-resolv.conf', join(tree, 'etc/resolv.conf'));
  // An empty machine-id(5) is filled in at boot, without systemd-firstboot's prompts.
  writeFileSync(join(tree, 'etc/machine-id'), '');
}

function prepareBootLoader(tree: string): void {
  for (const platform of ['i386-pc', 'x86_64-efi'])
    for (const name of globSync('*.{mod,lst}', { cwd: join(tree, 'usr/lib/grub', platform) }))
      cpSync(join(tree, 'usr/lib/grub', platform, name), join(tree, 'boot/grub', platform, name));
  writeFileSync(join(tree, 'etc/grub.d/enable_cloud'), ''); // Makes future GRUB updates install themselves on the disk.
  mkdirSync(join(tree, 'boot/efi'), { recursive: true });
}
