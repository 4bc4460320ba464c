/** The Debian below the gateway, as a tar file. It is kept for a day, so that no image lacks the updates of yesterday. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, globSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { SUITE, SUITE_SECONDS } from '../debian/debian-release.ts';

const PACKAGES = [
  // To boot by BIOS and UEFI, also with Secure Boot. `grub-cloud-amd64` keeps both loaders up to date.
  ...[
    'linux-image-amd64',
    'initramfs-tools',
    'zstd',
    'grub-cloud-amd64',
    'grub-efi-amd64-signed',
    'shim-signed',
  ],
  ...[
    'systemd',
    'systemd-sysv',
    'systemd-repart',
    'udev',
    'dbus',
    'libpam-systemd',
    'e2fsprogs',
    'dosfstools',
  ],
  ...['systemd-resolved', 'systemd-timesyncd', 'iproute2', 'netbase', 'ca-certificates', 'tzdata'],
  // For the gateway.
  ...['acl', 'adduser', 'libstdc++6', 'etcd-server'],
  // For its owner.
  ...['login', 'openssh-server', 'bash-completion', 'curl', 'iputils-ping', 'less', 'nano', 'procps'],
  'whiptail',
];

/** What the installation makes by chance, or takes from the machine that builds. mmdebstrap(1) removes the rest. */
const OF_THIS_BUILD = ['etc/ssh/ssh_host_*', 'etc/hostname', 'etc/resolv.conf', 'etc/.resolv.conf.*'];

export function debianBase(folder: string): string {
  const words = [
    ...['--variant=minbase', '--mode=root', '--format=tar', '--architectures=amd64'],
    `--include=${PACKAGES.join(',')}`,
    `--customize-hook=cd "$1" && rm -f ${OF_THIS_BUILD.join(' ')}`,
    SUITE,
  ];
  const sources = readFileSync(new URL('files/etc/apt/sources.list', import.meta.url), 'utf8');
  const hash = createHash('sha256').update(JSON.stringify([words, sources, SUITE_SECONDS]));
  const file = join(
    folder,
    `base-${new Date().toISOString().slice(0, 10)}-${hash.digest('hex').slice(0, 8)}.tar`,
  );
  if (existsSync(file)) return file;
  for (const old of globSync('base-*', { cwd: folder })) rmSync(join(folder, old));
  execFileSync('mmdebstrap', [...words, `${file}.part`, '-'], {
    env: { ...process.env, SOURCE_DATE_EPOCH: String(SUITE_SECONDS) },
    input: sources,
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  renameSync(`${file}.part`, file);
  return file;
}
