/**
 * Who may touch what in the data folder, where each process has a user of its own (docs/adr/0019). set-rights.ts makes ACLs of it.
 *
 * A row holds for its folder and all below it, down to the next row. The backup may read whatever it takes.
 */
import { dirname, join } from 'node:path';
import { PROCESS_NAMES, type ProcessName } from '#node/host/supervisor/process-table.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { unitNameOf } from '#node/platform/runtime/unit.ts';

/** `start` is the supervisor. etcd runs as the user of `ledger`, which is its administrator. */
export type Who = ProcessName | 'start' | 'backup';

export const ALL_PROCESSES: readonly Who[] = ['start', ...PROCESS_NAMES, 'backup'];

export const userOf = (who: Who): string => (who === 'start' ? 'sealgate' : unitNameOf(who));

export interface FolderRights {
  readonly path: string;
  /** The first one owns it; none: root does, and nobody removes the files of another. */
  readonly write: readonly Who[];
  readonly read?: readonly Who[];
  /** They may make files there, but open only their own and those that are shown. */
  readonly guests?: readonly Who[];
  /** They may go through it, to a folder of theirs or a file that is shown. */
  readonly pass?: readonly Who[];
  /** They may use its files, but not come in: they meet them in another folder, or know the name of a socket. */
  readonly use?: readonly Who[];
  /** Names of the files that are made with SHOWN_MODE. */
  readonly shown?: RegExp;
  /** The backup has no business there. */
  readonly isLeftOut?: true;
}

export const TLS_SERVERS = ['receive', 'web', 'portal', 'publish', 'webmail'] as const;

type SocketName = Extract<keyof Layout, `${string}Socket`>;

/** Its server, then who may call it. */
const SOCKETS: Readonly<Record<SocketName, readonly [Who, ...Who[]]>> = {
  supervisorSocket: ['start', 'web'],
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
  protectPulseSocket: ['protect', 'web'],
  sendPulseSocket: ['send', 'web'],
  policyUntilSocket: ['protect', 'receive'],
  heldSocket: ['protect', 'web'],
  portalSocket: ['protect', 'portal'],
  shadowSocket: ['peer', 'receive', 'protect'],
  progressSocket: ['peer', 'protect', 'send'],
  othersSocket: ['peer', 'keys', 'web'],
  webSocket: ['web'], // And root, at the command line.
  traceSocket: ['web', 'peer'],
  publishSocket: ['web', 'publish'],
  mailboxSocket: ['mailbox', 'web'],
};

export const runFolderOf = ({ ledgerSocket }: Layout): string => dirname(ledgerSocket);

/**
 * Where each socket really lies: in a folder of its own, so that no other process can put one in its place. A link leads there from
 * the place that the layout names.
 */
export function socketPlaces(
  layout: Layout,
): { path: string; folder: string; users: readonly [Who, ...Who[]] }[] {
  return (Object.keys(SOCKETS) as SocketName[]).map((name) => {
    const path = layout[name];
    const folder = dirname(path) === runFolderOf(layout) ? path.replace(/\.sock$/, '.d') : dirname(path);
    return { path, folder, users: SOCKETS[name] };
  });
}

export function folderRights(layout: Layout): FolderRights[] {
  return [...commonRights(layout), ...ownRights(layout), ...spoolRights(layout), ...queueRights(layout)];
}

function commonRights(layout: Layout): FolderRights[] {
  const { root } = layout;
  return [
    { path: root, write: [], guests: ['start'], pass: ALL_PROCESSES, shown: /^syslog-problem$/ },
    { path: layout.owners, write: [], guests: ALL_PROCESSES, read: ALL_PROCESSES },
    { path: layout.levels, write: ['web'], read: ALL_PROCESSES },
    { path: layout.trace, write: [], guests: ['receive', 'protect', 'send', 'web'], read: ['web', 'peer'] },
    { path: runFolderOf(layout), write: [], pass: ALL_PROCESSES, isLeftOut: true },
    // `web` looks whether each is served; without the token that is all that it can do.
    ...socketPlaces(layout).map(({ folder, users: [server, ...callers] }): FolderRights => {
      return { path: folder, write: [server], use: callers, pass: [...callers, 'web'], isLeftOut: true };
    }),
    { path: join(root, 'cache'), write: [], pass: ALL_PROCESSES, isLeftOut: true },
    ...PROCESS_NAMES.map(
      (name): FolderRights => ({ path: join(root, 'cache', name), write: [name], isLeftOut: true }),
    ),
  ];
}

/** Of one process, and what others may see of it. */
function ownRights(layout: Layout): FolderRights[] {
  const certificates = /^(public|certificate)\.pem$/;
  /** The server makes its key; `protect` puts the certificate beside it. */
  const tls = (path: string, server: Who): FolderRights[] => [
    { path: dirname(path), write: [server], pass: ['protect', 'web'] },
    { path, write: [server], guests: ['protect'], pass: ['web'], shown: certificates },
  ];
  return [
    { path: layout.ledger, write: ['ledger'] },
    { path: layout.etcd, write: ['ledger'], isLeftOut: true },
    { path: join(layout.root, 'diverged'), write: ['ledger'], isLeftOut: true },
    {
      path: layout.cluster,
      write: ['ledger'],
      read: ['peer'],
      pass: ['keys', 'web'],
      shown: /^cluster\.json$/,
    },
    { path: layout.keys, write: ['keys'] },
    { path: layout.hsm, write: ['hsm'] },
    { path: layout.send, write: ['send'] },
    { path: layout.unpacked, write: ['backup'] },
    { path: dirname(layout.modelTexts), write: ['protect', 'web'], isLeftOut: true },
    { path: dirname(layout.decisions), write: ['protect'], read: ['web'], guests: ['keys'], shown: /\.pub$/ },
    ...tls(layout.receiveTls, 'receive'),
    ...tls(layout.webTls, 'web'),
    ...tls(layout.publishTls, 'publish'),
    ...tls(layout.responder, 'validate'),
    // `protect` and `web` warn before a certificate ends.
    { path: layout.serverCertificates, write: ['web'], read: ['protect'], pass: TLS_SERVERS },
    ...TLS_SERVERS.map((server): FolderRights => {
      return { path: join(layout.serverCertificates, server), write: ['web'], read: [server, 'protect'] };
    }),
    { path: layout.traceCopies, write: ['peer'], read: ['web'] },
    { path: layout.mailbox, write: ['mailbox'], read: ['protect', 'web'] },
    ...[dirname(layout.portalReady), layout.portalIncoming, layout.portalReady, layout.portalSpare].map(
      (path): FolderRights => ({ path, write: ['protect', 'portal'] }),
    ),
    { path: layout.webmail, write: ['webmail'] },
    { path: layout.webmailSessions, write: ['webmail'], isLeftOut: true },
  ];
}

/** A mail's file moves through these folders with the ACL that it was made with, and in the end `receive` writes the next mail into it. */
function spoolRights(layout: Layout): FolderRights[] {
  const inner: readonly Who[] = ['protect', 'peer', 'web'];
  const behind = [
    layout.spoolHold,
    layout.spoolKept,
    layout.spoolDone,
    layout.portalBackendIncoming,
    layout.webmailIncoming,
    layout.webmailSpare,
  ];
  return [
    {
      path: dirname(layout.spoolReady),
      write: ['protect', 'peer'],
      read: ['receive', 'web'],
      guests: ['keys'],
      pass: ['send', 'portal'],
      shown: /^(spool\.pub|shadow\.json|fence\.json)$/,
    },
    ...[layout.spoolIncoming, layout.spoolReady, layout.spoolSpare].map(
      (path): FolderRights => ({ path, write: [...inner, 'receive'] }),
    ),
    ...behind.map((path): FolderRights => ({ path, write: inner, use: ['receive'] })),
    { path: layout.scratch, write: ['protect', 'web'], isLeftOut: true },
    { path: layout.shadow, write: ['peer'], pass: ['web'], use: ['protect', 'web', 'receive'] },
  ];
}

function queueRights(layout: Layout): FolderRights[] {
  const write: readonly Who[] = ['protect', 'send', 'peer', 'web'];
  const { queueIncoming, queueReady, queueSpare, queueReports, queueCommands, webmailPosts } = layout;
  return [
    { path: dirname(queueReady), write: ['protect', 'send'], read: ['web'], pass: ['receive', 'peer'] },
    ...[queueIncoming, queueReady, queueSpare, queueReports, queueCommands, webmailPosts].map((path) => ({
      path,
      write,
    })),
    { path: layout.queueState, write: ['send', 'protect'], read: ['peer', 'web'] },
    { path: layout.queueQuestions, write: ['send', 'receive'] },
  ];
}
