/** Installs or unpacks Debian packages for the tests, without starting their services now or at the next boot. */
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';

const SERVICES: Readonly<Record<string, readonly string[]>> = {
  'c-icap': ['c-icap'],
  'clamav-daemon': ['clamav-daemon', 'clamav-freshclam'],
  'etcd-server': ['etcd'],
  kannel: ['kannel'],
  prometheus: ['prometheus'],
  rspamd: ['rspamd'],
  rsyslog: ['rsyslog'],
  samba: ['smbd', 'nmbd', 'samba-ad-dc'],
  slapd: ['slapd'],
  squid: ['squid'],
  unbound: ['unbound'],
};

function succeeds(program: string, args: readonly string[], cwd = '.'): boolean {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  return spawnSync(program, args, { cwd, env, stdio: ['ignore', 'ignore', 'inherit'] }).status === 0;
}

/** Like `systemctl mask`, also without systemd. An administrator's own unit is left alone. */
function mask(service: string): void {
  const unit = `/etc/systemd/system/${service}.service`;
  mkdirSync('/etc/systemd/system', { recursive: true });
  if (!existsSync(unit)) symlinkSync('/dev/null', unit);
}

export function installDebianPackages(packages: readonly string[]): void {
  const services = packages.flatMap((name) => SERVICES[name] ?? []);
  for (const service of services) mask(service);
  const policy = '/usr/sbin/policy-rc.d';
  const hasPolicy = existsSync(policy);
  // Ctrl-C ends apt-get, but not this process before the policy is restored.
  const ignore = (): void => {};
  process.on('SIGINT', ignore);
  if (hasPolicy) renameSync(policy, `${policy}.before-sealgate`);
  writeFileSync(policy, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  try {
    succeeds('apt-get', ['update', '-q']);
    if (!succeeds('apt-get', ['install', '-q', '-y', '--no-install-recommends', ...packages]))
      throw new Error(`apt-get install ${packages.join(' ')} failed`);
    for (const service of services) spawnSync('update-rc.d', [service, 'disable'], { stdio: 'ignore' });
  } finally {
    rmSync(policy, { force: true });
    if (hasPolicy) renameSync(`${policy}.before-sealgate`, policy);
    process.off('SIGINT', ignore);
  }
}

/** The line of sources.list for Debian 12's backports; null on another release. */
function backportsSource(): string | null {
  const args = ['indextargets', '--format', '$(REPO_URI)', 'Origin: Debian', 'Codename: bookworm'];
  const [mirror] = (spawnSync('apt-get', args, { encoding: 'utf8' }).stdout ?? '').split('\n');
  const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';
  return mirror ? `deb [signed-by=${keyring}] ${mirror} bookworm-backports main` : null;
}

/** `source` replaces the machine's package sources, whose lists are not changed. */
function unpacks(name: string, target: string, source?: string): boolean {
  const folder = mkdtempSync(`${tmpdir()}/sealgate-deb-`);
  const options = ['APT::Sandbox::User=root', `Dir::State::lists=${folder}/lists`, `Dir::Cache=${folder}`];
  if (source) options.push(`Dir::Etc::sourcelist=${folder}/sources.list`, 'Dir::Etc::sourceparts=-');
  const apt = (...args: string[]): boolean =>
    succeeds('apt-get', ['-q', ...options.flatMap((option) => ['-o', option]), ...args], folder);
  try {
    for (const path of [`${folder}/lists/partial`, target]) mkdirSync(path, { recursive: true });
    if (source) writeFileSync(`${folder}/sources.list`, `${source}\n`);
    apt('update');
    const file = apt('download', name) && readdirSync(folder).find((entry) => entry.endsWith('.deb'));
    return Boolean(file) && succeeds('dpkg-deb', ['-x', `${folder}/${file}`, resolve(target)]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

export function unpackDebianPackage(name: string, target: string, prefersBackport: boolean): void {
  const backports = prefersBackport ? backportsSource() : null;
  if (backports !== null && unpacks(name, target, backports)) return;
  if (!unpacks(name, target)) throw new Error(`The Debian package ${name} could not be unpacked.`);
}
