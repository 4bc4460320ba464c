/** Node cannot set an ACL; `setfacl` of the package acl can. */
import { spawnSync } from 'node:child_process';

/** For the owner of the machine. */
export class RightsError extends Error {}

export function setfacl(words: readonly string[], input = ''): void {
  const { status, stderr, error } = spawnSync('setfacl', words, {
    input,
    encoding: 'utf8',
    env: { PATH: process.env.PATH, LC_ALL: 'C' },
    maxBuffer: 2 ** 28,
  });
  if (status === 0) return;
  // A file of etcd may have gone since it was listed.
  const [first] = (stderr ?? '')
    .split('\n')
    .filter((line) => line !== '' && !line.endsWith('No such file or directory'));
  if (first === undefined && stderr) return;
  const hint = first?.endsWith('not supported')
    ? ' Sealgate needs a file system with POSIX ACLs there: ext4, XFS, Btrfs, or ZFS with acltype=posixacl.'
    : '';
  throw new RightsError(`Owners and rights cannot be set: ${first ?? error?.message}.${hint}`);
}
