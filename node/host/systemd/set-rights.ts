/**
 * Applies the owners and ACLs of the rights table to the data folder. Runs as root while the gateway is stopped, and
 * follows no links.
 *
 * Files created by the processes inherit their ACLs. Existing files are therefore touched only if the table or the
 * users have changed, the folder is a copy, a mode was narrowed, or another user created the file (root during
 * `restore` or `cluster join`, or an earlier single-user version).
 */
import { createHash } from 'node:crypto';
import { lstatSync, mkdirSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { tokenFilePath } from '#node/platform/ipc/server.ts';
import { contentAcl, folderAcl, type OwnerIds, ROOT_IDS, type SystemUsers } from './acl-text.ts';
import {
  type FolderPermissions,
  folderPermissions,
  type Principal,
  runFolder,
  socketLocations,
  TLS_SERVERS,
} from './rights-table.ts';
import { PermissionsError, setfacl } from './setfacl.ts';

const BATCH_SIZE = 10_000;

export function applyPermissions(layout: Layout, users: SystemUsers): void {
  const rows = [...folderPermissions(layout), ...preJoinLogPermissions(layout)].sort(
    (a, b) => a.path.length - b.path.length,
  );
  for (const { path } of rows) if (path !== layout.root) ensureFolder(path);
  removeLeftovers(layout);
  linkSockets(layout);
  const folderAcls = rows.map((row) => folderAcl(row, users)).join('');
  setfacl(['--restore=-'], folderAcls);

  const stampFile = join(runFolder(layout), 'rights');
  // A copy has different inodes and may have lost its ACLs.
  const fingerprint = createHash('sha256')
    .update(`${statSync(layout.keys).ino} ${folderAcls}`)
    .digest('hex');
  const isUnchanged = readTextIfExists(stampFile) === fingerprint;
  const skippedPaths = new Set([stampFile, join(layout.root, 'lost+found'), ...rows.map(({ path }) => path)]);
  const blocks: string[] = [];
  for (const row of rows) {
    for (const block of listContentAcls(row, { layout, users, skippedPaths, isUnchanged })) {
      blocks.push(block);
      if (blocks.length === BATCH_SIZE) setfacl(['--restore=-'], blocks.splice(0).join(''));
    }
  }
  if (blocks.length > 0) setfacl(['--restore=-'], blocks.join(''));
  if (!isUnchanged) writeFileSync(stampFile, fingerprint, { flush: true });
}

function removeLeftovers(layout: Layout): void {
  // Leftovers of a backup verification that was interrupted by a power failure.
  for (const name of readdirSync(layout.unpackedBackup))
    rmSync(join(layout.unpackedBackup, name), { recursive: true });
  for (const entry of readdirSync(layout.processLocks, { withFileTypes: true }))
    if (!entry.isFile()) rmSync(join(layout.processLocks, entry.name), { recursive: true });
}

interface ContentScan {
  readonly layout: Layout;
  readonly users: SystemUsers;
  readonly skippedPaths: ReadonlySet<string>;
  /** The table, the users and the folder are those of the last run. */
  readonly isUnchanged: boolean;
}

/** Yields the ACL of each file and subfolder whose permissions must be set. */
function* listContentAcls(
  row: FolderPermissions,
  { layout, users, skippedPaths, isUnchanged }: ContentScan,
): Generator<string> {
  const creators = new Set(
    [...row.write, ...(row.creators ?? []), ...(row.useFiles ?? [])].map((principal) => users[principal].uid),
  );
  for (const { path, isFolder, uid, mode } of walkFolder(row.path, skippedPaths)) {
    const owner = resolveOwner(row, path, users);
    const isWorldReadable = !isFolder && row.worldReadable?.test(basename(path)) === true;
    const groupMode = isFolder ? 0o050 : 0o040;
    const requiredMode = isWorldReadable ? 0o044 : groupMode; // The group bits are the ACL mask.
    const hasRightOwner = row.write.length > 0 ? creators.has(uid) : uid === owner.uid;
    if (isUnchanged && hasRightOwner && (mode & requiredMode) === requiredMode) continue;
    const effectiveRow = withLegacyCertificateReader(row, path, layout);
    yield contentAcl(effectiveRow, users, { path, owner, isFolder, isWorldReadable });
  }
}

/** The log from before a join, which `ledger` searches for events that the cluster lacks, and the node key that opens their secrets. */
function preJoinLogPermissions({ root }: Layout): FolderPermissions[] {
  mkdirSync(root, { recursive: true, mode: 0o700 });
  return readdirSync(root)
    .filter((name) => name.startsWith('before-join-'))
    .flatMap((name): FolderPermissions[] => [
      { path: join(root, name), write: [], traverse: ['ledger', 'keys'], skipBackup: true },
      { path: join(root, name, 'keys'), write: ['keys'], skipBackup: true },
      { path: join(root, name, 'ledger'), write: ['ledger'], skipBackup: true },
    ]);
}

function ensureFolder(path: string): void {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (!stats) mkdirSync(path, { mode: 0o700 });
  else if (!stats.isDirectory())
    throw new PermissionsError(
      `${path} has to be a folder. The services follow no link to another disk: mount it there.`,
    );
}

function linkSockets(layout: Layout): void {
  for (const { path, folder } of socketLocations(layout)) {
    if (dirname(path) === folder) continue;
    for (const link of [path, tokenFilePath(path)]) {
      if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink()) continue;
      rmSync(link, { force: true });
      symlinkSync(join(basename(folder), basename(link)), link);
    }
  }
}

/** Yields files and folders only; servers recreate their sockets. */
function* walkFolder(
  folder: string,
  skippedPaths: ReadonlySet<string>,
): Generator<{ path: string; isFolder: boolean; uid: number; mode: number }> {
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    const stats = skippedPaths.has(path) ? undefined : lstatSync(path, { throwIfNoEntry: false }); // etcd may be running and deleting files.
    if (!stats?.isFile() && !stats?.isDirectory()) continue;
    yield { path, isFolder: stats.isDirectory(), uid: stats.uid, mode: stats.mode };
    if (stats.isDirectory()) yield* walkFolder(path, skippedPaths);
  }
}

/** In a folder owned by root, each file name starts with the name of its process. */
function resolveOwner(
  { path: folder, write, creators = [] }: FolderPermissions,
  path: string,
  users: SystemUsers,
): OwnerIds {
  const [namePrefix = ''] = relative(folder, path).split(/[./]/);
  const aliasOwner: Principal | undefined = namePrefix === 'tls-reports' ? 'protect' : undefined;
  const principal = write[0] ?? creators.find((creator) => creator === namePrefix || creator === aliasOwner);
  return principal ? users[principal] : ROOT_IDS;
}

/** Single-user installations keep all server certificates in one folder. */
function withLegacyCertificateReader(
  row: FolderPermissions,
  path: string,
  { serverCertificates }: Layout,
): FolderPermissions {
  const server = TLS_SERVERS.find((name) => path === join(serverCertificates, `${name}.pem`));
  return server ? { ...row, read: [...(row.read ?? []), server] } : row;
}
