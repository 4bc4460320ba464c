/**
 * `npm test`: installs what the tests need (Debian packages, npm packages), then runs the whole check.
 *
 * The packages start no service here: `policy-rc.d` refuses it while they are installed, and is put back as it was.
 * Those of SERVICES are masked before, or they would start with the next boot.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { node24, ROOT } from './node24.mjs';
import { ensureInstalled, ensurePageBuilt } from './prepare.mjs';

/** Debian package → a program that shows it is there. */
const PACKAGES = {
  openssl: 'openssl',
  gnupg: 'gpg',
  gpgsm: 'gpgsm',
  'gpg-agent': 'gpg-agent',
  gnupg1: 'gpg1',
  sq: 'sq',
  'libnss3-tools': 'certutil',
  postfix: '/usr/sbin/postfix',
  swaks: 'swaks',
  chromium: 'chromium',
  strace: 'strace',
  e2fsprogs: '/sbin/mke2fs',
  'etcd-server': '/usr/bin/etcd',
  qpdf: 'qpdf',
  age: 'age',
  'poppler-utils': 'pdftotext',
  'mupdf-tools': 'mutool',
  slapd: '/usr/sbin/slapd',
  'ldap-utils': 'ldapsearch',
  samba: '/usr/sbin/samba',
  'samba-dsdb-modules': '/usr/share/doc/samba-dsdb-modules',
  'samba-vfs-modules': '/usr/share/doc/samba-vfs-modules',
  'samba-ad-provision': '/usr/share/samba/setup/ad-schema',
  prometheus: 'promtool',
  rsyslog: '/usr/sbin/rsyslogd',
  'rsyslog-gnutls': '/usr/share/doc/rsyslog-gnutls',
  unbound: '/usr/sbin/unbound',
  ldnsutils: 'ldns-signzone',
  python3: 'python3',
  'python3-dkim': '/usr/bin/dkimverify',
  'python3-authres': '/usr/lib/python3/dist-packages/authres/__init__.py',
  'python3-nacl': '/usr/lib/python3/dist-packages/nacl/__init__.py',
  pebble: 'pebble',
  iproute2: '/bin/ip',
  systemd: '/lib/systemd/systemd-networkd',
  tnef: 'tnef',
  'ytnef-tools': 'ytnef',
  'g++': 'c++',
  softhsm2: 'softhsm2-util',
  acl: 'setfacl',
};

function found(program) {
  if (program.startsWith('/')) return existsSync(program);
  return spawnSync('sh', ['-c', `command -v ${program}`], { stdio: 'ignore' }).status === 0;
}

/** Debian package → the services that it brings, and that nobody asked for here. */
const SERVICES = {
  'etcd-server': 'etcd',
  slapd: 'slapd',
  prometheus: 'prometheus',
  rsyslog: 'rsyslog',
  samba: ['smbd', 'nmbd', 'samba-ad-dc'],
  unbound: 'unbound',
};

/** What `systemctl mask` does, also where systemd is not there. A unit that somebody has made their own stays. */
function mask(service) {
  const unit = `/etc/systemd/system/${service}.service`;
  mkdirSync('/etc/systemd/system', { recursive: true });
  if (!existsSync(unit)) symlinkSync('/dev/null', unit);
}

function install(packages) {
  const services = packages.flatMap((name) => SERVICES[name] ?? []);
  for (const service of services) mask(service);
  const policy = '/usr/sbin/policy-rc.d';
  const before = existsSync(policy);
  if (before) renameSync(policy, `${policy}.before-sealgate`);
  writeFileSync(policy, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  try {
    const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
    const options = { stdio: ['ignore', 'ignore', 'inherit'], env };
    spawnSync('apt-get', ['update', '-q'], options);
    const done = spawnSync(
      'apt-get',
      ['install', '-q', '-y', '--no-install-recommends', ...packages],
      options,
    );
    if (done.status !== 0) throw new Error(`apt-get install ${packages.join(' ')} failed`);
    for (const service of services) spawnSync('update-rc.d', [service, 'disable'], { stdio: 'ignore' });
  } finally {
    rmSync(policy, { force: true });
    if (before) renameSync(`${policy}.before-sealgate`, policy);
  }
}

const missing = Object.entries(PACKAGES)
  .filter(([, program]) => !found(program))
  .map(([name]) => name);
if (missing.length > 0) {
  const debian = existsSync('/etc/debian_version') && process.getuid() === 0;
  if (!debian) {
    console.error(
      `The tests need these Debian packages: ${missing.join(' ')}. Install them, or run as root on Debian.`,
    );
    process.exit(1);
  }
  console.error(`Installing Debian packages for the tests: ${missing.join(' ')} …`);
  install(missing);
}
/** The S3 server of the tests. Debian 12's rclone has none; without it the tests of S3 are skipped, and say so. */
const RCLONE = `${ROOT}/.build/rclone`;
if (!existsSync(`${RCLONE}/bin/rclone`) && found('micromamba')) {
  console.error('Installing rclone from conda-forge for the tests …');
  const words = [
    'create',
    '-y',
    '-q',
    '-p',
    RCLONE,
    '--override-channels',
    '-c',
    'conda-forge',
    'rclone>=1.66',
  ];
  if (spawnSync('micromamba', words, { stdio: ['ignore', 'ignore', 'inherit'] }).status !== 0)
    console.error('rclone could not be installed: the tests of backups in S3 are skipped.');
}
ensureInstalled({ withTools: true });
ensurePageBuilt();
const files = process.argv.slice(2);
const result = spawnSync(node24(), ['test/check.ts', ...files], { cwd: ROOT, stdio: 'inherit' });
process.exitCode = result.status ?? 1;
