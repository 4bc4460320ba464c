/**
 * File permissions in the data folder when each process has its own user
 * (docs/development/adr/0002-process-isolation.md). set-rights.ts turns them into ACLs.
 *
 * A row applies to its folder and everything below it, unless a deeper row overrides it. The backup user can read
 * everything that it backs up. The supervisor can open what it syncs (node/host/supervisor/sync-service.ts).
 */

import { dirname, join } from 'node:path';
import { PROCESS_NAMES, type ProcessName } from '#node/host/supervisor/process-table.ts';
import { SYNC_CLIENTS } from '#node/host/supervisor/sync-service.ts';
import { SHARED_CERTIFICATE_SERVERS, sharedCertificatePath } from '#node/pki/tls/shared-certificate-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { serviceUnitName } from '#node/platform/runtime/unit.ts';

/** `start` is the supervisor. etcd runs as the user of `ledger`, which administers it. */
export type Principal = ProcessName | 'start' | 'backup';

export const ALL_PROCESSES: readonly Principal[] = ['start', ...PROCESS_NAMES, 'backup'];

export const systemUserName = (principal: Principal): string =>
  principal === 'start' ? 'sealgate' : serviceUnitName(principal);

export interface FolderPermissions {
  readonly path: string;
  /** The first is the owner. If empty, root owns the folder and the sticky bit is set. */
  readonly write: readonly Principal[];
  readonly read?: readonly Principal[];
  /** May open the folder, to sync it, but not its files. */
  readonly list?: readonly Principal[];
  /** May create files, but can open only their own and those matched by `worldReadable`. */
  readonly creators?: readonly Principal[];
  /** May traverse the folder, to reach their own subfolder or a world-readable file. */
  readonly traverse?: readonly Principal[];
  /** May use its files but not enter it: the files move to another folder, or are sockets with a known name. */
  readonly useFiles?: readonly Principal[];
  /** Matches the names of world-readable files, which are created with WORLD_READABLE_MODE. */
  readonly worldReadable?: RegExp;
  /** Excluded from backups. */
  readonly skipBackup?: true;
}

export const TLS_SERVERS = ['receive', 'web', 'portal', 'publish', 'webmail'] as const;

type SocketName = Extract<keyof Layout, `${string}Socket`>;

/** Each socket's server, followed by its clients. */
const SOCKETS: Readonly<Record<SocketName, readonly [Principal, ...Principal[]]>> = {
  supervisorSocket: ['start', 'web'],
  syncSocket: ['start', ...SYNC_CLIENTS],
  ledgerSocket: ['ledger', 'keys', 'peer', 'protect', 'validate', 'web', 'backup'],
  keysSocket: ['keys', 'ledger', 'protect', 'web'],
  keysPdfSocket: ['keys', 'protect'],
  keysDecisionsSocket: ['keys', 'web'],
  keysGatewaysSocket: ['keys', 'peer'],
  hsmSocket: ['hsm', 'keys'],
  hsmConsoleSocket: ['hsm', 'web'],
  fetchSocket: ['fetch', 'protect', 'validate', 'web'],
  validateSocket: ['validate', 'protect', 'web'],
  ocspSocket: ['validate', 'publish'],
  renderSocket: ['render', 'protect'],
  protectHeartbeatSocket: ['protect', 'web', 'start'],
  sendHeartbeatSocket: ['send', 'web', 'start'],
  policyLeaseSocket: ['protect', 'receive'],
  quarantineSocket: ['protect', 'web'],
  portalSocket: ['protect', 'portal'],
  shadowSocket: ['peer', 'receive', 'protect'],
  progressSocket: ['peer', 'protect', 'send'],
  peerRequestSocket: ['peer', 'keys', 'web'],
  webSocket: ['web'], // And root, through the CLI.
  traceSocket: ['web', 'peer'],
  deliveriesSocket: ['web', 'protect'],
  publishSocket: ['web', 'publish'],
  mailboxSocket: ['mailbox', 'web'],
};

export const runFolder = ({ ledgerSocket }: Layout): string => dirname(ledgerSocket);

/** Each socket is in a folder of its own, so that no other process can replace it. The path in the layout is a link to it. */
export function socketLocations(
  layout: Layout,
): { path: string; folder: string; users: readonly [Principal, ...Principal[]] }[] {
  return (Object.keys(SOCKETS) as SocketName[]).map((name) => {
    const path = layout[name];
    const folder = dirname(path) === runFolder(layout) ? path.replace(/\.sock$/, '.d') : dirname(path);
    return { path, folder, users: SOCKETS[name] };
  });
}

export function folderPermissions(layout: Layout): FolderPermissions[] {
  return [
    ...commonPermissions(layout),
    ...processFolderPermissions(layout),
    ...spoolPermissions(layout),
    ...queuePermissions(layout),
  ];
}

function commonPermissions(layout: Layout): FolderPermissions[] {
  const { root } = layout;
  return [
    { path: root, write: [], traverse: ALL_PROCESSES },
    { path: layout.processLocks, write: [], creators: ALL_PROCESSES, read: ALL_PROCESSES },
    // The supervisor rolls back the shared settings, and reports problems with syslog.
    { path: layout.levels, write: ['web', 'start'], read: ALL_PROCESSES },
    // `web` overwrites erased addresses here, in the copies and in the queue journal, and rewrites decision records.
    {
      path: layout.trace,
      write: [],
      creators: ['receive', 'protect', 'send', 'web'],
      read: ['web'],
      useFiles: ['web'],
    },
    { path: runFolder(layout), write: [], traverse: ALL_PROCESSES, skipBackup: true },
    // `web` probes every socket. Without the token it can do no more than connect.
    ...socketLocations(layout).map(({ folder, users: [server, ...callers] }): FolderPermissions => {
      return {
        path: folder,
        write: [server],
        useFiles: callers,
        traverse: [...callers, 'web'],
        skipBackup: true,
      };
    }),
    { path: join(root, 'cache'), write: [], traverse: ALL_PROCESSES, skipBackup: true },
    ...PROCESS_NAMES.map(
      (name): FolderPermissions => ({ path: join(root, 'cache', name), write: [name], skipBackup: true }),
    ),
  ];
}

/** The folders owned by a single process, and what others may read there. */
function processFolderPermissions(layout: Layout): FolderPermissions[] {
  const certificatePattern = /^(public|certificate)\.pem$/;
  /** The server generates its key, and `protect` adds the certificate. */
  const tlsFolderPermissions = (path: string, server: Principal): FolderPermissions[] => [
    { path: dirname(path), write: [server], traverse: ['protect', 'web'] },
    { path, write: [server], creators: ['protect'], traverse: ['web'], worldReadable: certificatePattern },
  ];
  return [
    { path: layout.ledger, write: ['ledger'] },
    {
      path: dirname(layout.publishedHead),
      write: ['ledger'],
      read: ['receive', 'protect'],
      skipBackup: true,
    },
    { path: layout.etcd, write: ['ledger'], skipBackup: true },
    { path: layout.diverged, write: ['ledger', 'web'], skipBackup: true },
    {
      path: layout.cluster,
      write: ['ledger'],
      read: ['peer'],
      traverse: ['keys', 'web'],
      worldReadable: /^cluster\.json$/,
    },
    { path: layout.keys, write: ['keys'] },
    { path: layout.hsm, write: ['hsm'] },
    { path: layout.send, write: ['send'], list: ['start'] },
    // The supervisor reports a shared route or a proxy whose password is missing.
    { path: layout.routePasswords, write: ['web'], read: ['send'], traverse: ['start'] },
    { path: layout.proxyPasswords, write: ['web'], read: ['fetch', 'send'], traverse: ['start'] },
    { path: layout.scannerPasswords, write: ['web'], read: ['fetch'] },
    { path: layout.unpackedBackup, write: ['backup'] },
    { path: dirname(layout.modelTexts), write: ['protect', 'web'], skipBackup: true },
    {
      path: dirname(layout.decisions),
      write: ['protect', 'web'],
      creators: ['keys'],
      worldReadable: /\.pub$/,
    },
    ...tlsFolderPermissions(layout.receiveTls, 'receive'),
    ...tlsFolderPermissions(layout.webTls, 'web'),
    ...tlsFolderPermissions(layout.publishTls, 'publish'),
    ...tlsFolderPermissions(layout.ocspResponder, 'validate'),
    // `protect` and `web` warn before a certificate expires.
    { path: layout.serverCertificates, write: ['web'], read: ['protect'], traverse: TLS_SERVERS },
    ...SHARED_CERTIFICATE_SERVERS.map((server): FolderPermissions => {
      return { path: dirname(sharedCertificatePath(layout, server)), write: ['web'], read: [server] };
    }),
    ...TLS_SERVERS.map((server): FolderPermissions => {
      return { path: join(layout.serverCertificates, server), write: ['web'], read: [server, 'protect'] };
    }),
    { path: layout.traceReplicas, write: ['peer', 'web'] },
    { path: layout.historyCopies, write: ['web'], read: ['protect'] },
    { path: layout.conversations, write: ['protect', 'peer'], read: ['web'] },
    { path: layout.mailbox, write: ['mailbox'], read: ['protect', 'web'] },
    ...[dirname(layout.portalReady), layout.portalIncoming, layout.portalReady, layout.portalSpare].map(
      (path): FolderPermissions => ({ path, write: ['protect', 'portal'], read: ['start'] }),
    ),
    { path: layout.webmail, write: ['webmail'] },
    { path: layout.webmailSessions, write: ['webmail'], skipBackup: true },
    // `web` pairs a built-in server, and the supervisor needs the port of the demo mode server.
    {
      path: dirname(layout.webmailPairingOffer),
      write: ['webmail'],
      read: ['web', 'start'],
      skipBackup: true,
    },
  ];
}

/** A message file keeps its original ACL as it moves through these folders, and `receive` finally reuses it for another message. */
function spoolPermissions(layout: Layout): FolderPermissions[] {
  const spoolUsers: readonly Principal[] = ['protect', 'peer', 'web'];
  const laterStageFolders = [
    layout.spoolRetained,
    layout.spoolTls,
    layout.spoolDone,
    layout.portalBackendIncoming,
    layout.webmailIncoming,
    layout.webmailSpare,
    layout.systemMailIncoming,
  ];
  return [
    {
      path: dirname(layout.spoolReady),
      write: ['protect', 'peer'],
      read: ['receive', 'web'],
      creators: ['keys'],
      traverse: ['send', 'portal', 'validate'],
      worldReadable: /^(spool\.pub|shadow\.json|fence\.json|clock\.json)$/,
    },
    ...[layout.spoolIncoming, layout.spoolReady, layout.spoolSpare].map(
      (path): FolderPermissions => ({ path, write: [...spoolUsers, 'receive'], read: ['start'] }),
    ),
    { path: layout.spoolQuarantine, write: spoolUsers, useFiles: ['receive'], list: ['start'] },
    ...laterStageFolders.map(
      (path): FolderPermissions => ({ path, write: spoolUsers, useFiles: ['receive'] }),
    ),
    { path: layout.scratch, write: ['protect', 'web'], skipBackup: true },
    { path: layout.shadow, write: ['peer'], traverse: ['web'], useFiles: ['protect', 'web', 'receive'] },
  ];
}

function queuePermissions(layout: Layout): FolderPermissions[] {
  const write: readonly Principal[] = ['protect', 'send', 'peer', 'web'];
  const { queueIncoming, queueReady, queueSpare, queueReports, queueCommands, webmailSubmissions } = layout;
  return [
    { path: dirname(queueReady), write: ['protect', 'send'], read: ['web'], traverse: ['receive', 'peer'] },
    ...[queueIncoming, queueReady, queueSpare, queueReports, queueCommands, webmailSubmissions].map(
      (path): FolderPermissions => ({ path, write, read: ['start'] }),
    ),
    {
      path: layout.queueState,
      write: ['send', 'protect'],
      read: ['peer', 'web'],
      useFiles: ['web'],
      list: ['start'],
    },
    { path: layout.queueRequests, write: ['send', 'receive'] },
  ];
}
