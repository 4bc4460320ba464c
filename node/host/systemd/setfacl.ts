/** Runs `setfacl` from the acl package, because Node.js cannot set ACLs. */
import { spawnSync } from 'node:child_process';

/** The message is for the machine's administrator. */
export class PermissionsError extends Error {}

const OUTPUT_BYTES_MAX = 256 * 1024 * 1024;

export function setfacl(args: readonly string[], input = ''): void {
  const { status, stderr, error } = spawnSync('setfacl', args, {
    input,
    encoding: 'utf8',
    env: { PATH: process.env.PATH, LC_ALL: 'C' },
    maxBuffer: OUTPUT_BYTES_MAX,
  });
  if (status === 0) return;
  // etcd may have deleted a file since it was listed.
  const [firstError] = (stderr ?? '')
    .split('\n')
    .filter((line) => line !== '' && !line.endsWith('No such file or directory'));
  if (firstError === undefined && stderr) return;
  const hint = firstError?.endsWith('not supported')
    ? ' Sealgate needs a file system with POSIX ACLs there: ext4, XFS, Btrfs, or ZFS with acltype=posixacl.'
    : '';
  throw new PermissionsError(
    `Cannot set file owners and permissions: ${firstError ?? error?.message}.${hint}`,
  );
}
