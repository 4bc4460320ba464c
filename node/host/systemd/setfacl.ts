/** Runs `setfacl` from the acl package, because Node.js cannot set ACLs. */
import { spawnSync } from 'node:child_process';

/** The message is for the machine's administrator. */
export class RightsError extends Error {}

export function setfacl(args: readonly string[], input = ''): void {
  const { status, stderr, error } = spawnSync('setfacl', args, {
    input,
    encoding: 'utf8',
    env: { PATH: process.env.PATH, LC_ALL: 'C' },
    maxBuffer: 2 ** 28,
  });
  if (status === 0) return;
  // etcd may have deleted a file since it was listed.
  const [first] = (stderr ?? '')
    .split('\n')
    .filter((line) => line !== '' && !line.endsWith('No such file or directory'));
  if (first === undefined && stderr) return;
  const hint = first?.endsWith('not supported')
    ? ' Sealgate needs a file system with POSIX ACLs there: ext4, XFS, Btrfs, or ZFS with acltype=posixacl.'
    : '';
  throw new RightsError(`Cannot set file owners and permissions: ${first ?? error?.message}.${hint}`);
}
