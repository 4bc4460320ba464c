/** The lower layer of the image: the least Debian that runs Node, with etcd and an init. It holds nothing of Sealgate. */
import { execFileSync } from 'node:child_process';
import { renameSync } from 'node:fs';
import { SUITE, SUITE_SECONDS } from '../debian/debian-release.ts';

/** High, so that it is nobody on the host. Volumes belong to it: it must never change. */
export const USER_ID = 10025;
export const VOLUME = '/var/lib/sealgate';
const PACKAGES = ['etcd-server', 'libstdc++6', 'tini'];
/** Below /usr/share; the licences stay. */
const LEFT_OUT = ['doc', 'info', 'locale', 'man'];
const HOOKS = [
  `chroot "$1" groupadd --gid ${USER_ID} sealgate`,
  `chroot "$1" useradd --uid ${USER_ID} --gid ${USER_ID} --home-dir ${VOLUME} --shell /usr/sbin/nologin --no-log-init sealgate`,
  // A new named volume takes its owner from this folder.
  `chroot "$1" install -d -o sealgate -g sealgate -m 0700 ${VOLUME}`,
  // The first two are copies of the building machine's.
  'rm -rf "$1"/etc/hostname "$1"/etc/resolv.conf "$1"/var/lib/etcd',
  'find "$1" -xdev -type f -perm /6000 -exec chmod ug-s {} +',
];

/** Writes it as a tar file, from the packages that Debian has today. Needs root, or user namespaces. */
export function makeDebianLayer(file: string): void {
  const draft = `${file}.draft.tar`;
  const leftOut = LEFT_OUT.map((folder) => `--dpkgopt=path-exclude=/usr/share/${folder}/*`);
  execFileSync(
    'mmdebstrap',
    [
      '--variant=essential',
      `--include=${PACKAGES.join(',')}`,
      '--skip=output/dev',
      ...leftOut,
      '--dpkgopt=path-include=/usr/share/doc/*/copyright',
      ...HOOKS.map((hook) => `--customize-hook=${hook}`),
      SUITE,
      draft,
    ],
    {
      env: { ...process.env, SOURCE_DATE_EPOCH: String(SUITE_SECONDS) },
      stdio: ['ignore', 'ignore', 'inherit'],
    },
  );
  renameSync(draft, file);
}
