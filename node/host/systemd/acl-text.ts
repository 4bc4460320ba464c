/** Formats rows of the rights table as input for `setfacl --restore` (setfacl(1), acl(5)). */
import type { FolderPermissions, Principal } from './rights-table.ts';

export interface OwnerIds {
  readonly uid: number;
  readonly gid: number;
}

export type SystemUsers = Readonly<Record<Principal, OwnerIds>>;

export const ROOT_IDS: OwnerIds = { uid: 0, gid: 0 };

type Grants = readonly (readonly [readonly Principal[] | undefined, string])[];

/** Merges the grants into one entry per user. */
function buildAclEntries(grants: Grants, users: SystemUsers, { isFolder }: { isFolder: boolean }): string[] {
  const permissions = new Map<Principal, string>();
  for (const [names = [], modes] of grants)
    for (const name of names) permissions.set(name, (permissions.get(name) ?? '') + modes);
  const fullAccess = isFolder ? 'rwx' : 'rw-';
  const namedUserEntries = [...permissions].map(([name, modes]) => {
    return `user:${users[name].uid}:${[...fullAccess].map((mode) => (modes.includes(mode) ? mode : '-')).join('')}`;
  });
  return [`user::${fullAccess}`, ...namedUserEntries, 'group::---', `mask::${fullAccess}`];
}

const contentGrants = (row: FolderPermissions): Grants => [
  [row.write, 'rwx'],
  [row.useFiles, 'rwx'],
  [row.read, 'rx'],
  [row.skipBackup ? [] : ['backup'], 'rx'],
];

function defaultAclEntries(row: FolderPermissions, users: SystemUsers): string[] {
  // A file's creation mode masks this entry, so only files created with WORLD_READABLE_MODE keep it.
  const other = row.worldReadable ? 'other::r--' : 'other::---';
  return [...buildAclEntries(contentGrants(row), users, { isFolder: true }), other].map(
    (entry) => `default:${entry}`,
  );
}

function formatAclBlock(path: string, { uid, gid }: OwnerIds, lines: readonly string[]): string {
  const name = path.replace(/[\\\s]/g, (character) =>
    [...Buffer.from(character)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join(''),
  );
  return [`# file: ${name}`, `# owner: ${uid}`, `# group: ${gid}`, ...lines, '\n'].join('\n');
}

/** The ACL of the row's own folder. The supervisor may traverse every folder, to check that it exists. */
export function folderAcl(row: FolderPermissions, users: SystemUsers): string {
  const [owner] = row.write;
  const grants: Grants = [
    ...contentGrants({ ...row, useFiles: [] }),
    [row.list, 'rx'],
    [row.creators, 'rwx'],
    [[...(row.traverse ?? []), 'start'], 'x'],
  ];
  return formatAclBlock(row.path, owner ? users[owner] : ROOT_IDS, [
    ...(owner ? [] : ['# flags: --t']),
    ...buildAclEntries(grants, users, { isFolder: true }),
    'other::---',
    ...defaultAclEntries(row, users),
  ]);
}

/** The ACL of an entry below the row's folder, as if its owner had created it there. */
export function contentAcl(
  row: FolderPermissions,
  users: SystemUsers,
  {
    path,
    owner,
    isFolder,
    isWorldReadable,
  }: { path: string; owner: OwnerIds; isFolder: boolean; isWorldReadable: boolean },
): string {
  return formatAclBlock(path, owner, [
    ...buildAclEntries(contentGrants(row), users, { isFolder }),
    isWorldReadable ? 'other::r--' : 'other::---',
    ...(isFolder ? defaultAclEntries(row, users) : []),
  ]);
}
