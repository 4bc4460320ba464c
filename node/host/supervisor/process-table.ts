/**
 * The processes of a gateway: when each runs, which files it may access, and how its health is checked. The supervisor,
 * status, alerts and readiness all read this table. Tests check the UI texts and ARCHITECTURE.md against it.
 *
 * Rows are in dependency order, and processes are stopped in reverse.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { receivePermissions } from '#node/mail/receive/permissions.ts';
import { sendPermissions } from '#node/mail/send/permissions.ts';
import { publishPermissions } from '#node/partners/key-server/permissions.ts';
import { portalPermissions } from '#node/partners/portal/permissions.ts';
import { readPairingOffer } from '#node/partners/webmail/protocol/built-in-offer.ts';
import { isDemoStore } from '#node/partners/webmail/store/demo-mailboxes.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isAlive } from '#node/platform/ipc/heartbeat.ts';
import { isListening, respondsToHttp } from '#node/platform/ipc/is-listening.ts';
import { isLocked, readLockHolder } from './process-lock.ts';

interface ProcessRow {
  /** Which part of mail flow stops without it (`auxiliary`: none). Readiness requires every `accept` process. */
  readonly mailFlowRole: 'accept' | 'deliver' | 'auxiliary';
  /** Whether it is enabled. If absent, it always runs. */
  isEnabled?(settings: Settings, layout: Layout): boolean;
  /** Node.js permission options that limit its file access. If null, it has all the rights of its user. */
  readonly permissions: ((settings: Settings, layout: Layout) => string[]) | null;
  /** The socket of its heartbeat. If the beats stop, it is restarted. */
  readonly heartbeat?: keyof Layout & `${string}HeartbeatSocket`;
  /** Probes its socket, port or heartbeat. */
  probe(settings: Settings, layout: Layout): Promise<boolean>;
}

const socketProbe = (name: keyof Layout & `${string}Socket`) => (_: Settings, layout: Layout) =>
  isListening({ path: layout[name] });

const portProbe =
  (name: 'portal' | 'webmail' | 'publish') =>
  async ({ [name]: server }: Settings) =>
    server !== undefined && isListening({ host: server.address, port: server.port });

/** `sealgate webmail` may share the data folder of a demo gateway, which must not take over its mailboxes. */
function hasSeparateServer(layout: Layout): boolean {
  const { root, webmail } = layout;
  if (readLockHolder(root, 'webmail')?.supervised === false && isLocked(root, 'webmail')) return true;
  return (
    existsSync(join(webmail, 'owner.json')) && !isDemoStore(webmail) && readPairingOffer(layout) === null
  );
}

const PROCESS_TABLE = {
  ledger: { mailFlowRole: 'accept', permissions: null, probe: socketProbe('ledgerSocket') },
  /** Before `keys`, which calls it. */
  hsm: {
    mailFlowRole: 'auxiliary',
    isEnabled: ({ hsm }) => hsm !== undefined,
    permissions: null, // It loads a vendor's library.
    probe: socketProbe('hsmSocket'),
  },
  keys: { mailFlowRole: 'accept', permissions: null, probe: socketProbe('keysSocket') },
  /** Runs once this gateway has created or joined a cluster. */
  peer: {
    mailFlowRole: 'auxiliary',
    isEnabled: (_, layout) => existsSync(layout.clusterFile),
    permissions: null,
    probe: socketProbe('shadowSocket'),
  },
  /** Runs only in demo mode (`tryOut`). */
  mailbox: {
    mailFlowRole: 'auxiliary',
    isEnabled: ({ tryOut }) => tryOut,
    permissions: null,
    probe: socketProbe('mailboxSocket'),
  },
  send: {
    mailFlowRole: 'deliver',
    permissions: sendPermissions,
    heartbeat: 'sendHeartbeatSocket',
    probe: (_, layout) => isAlive(layout.sendHeartbeatSocket),
  },
  protect: {
    mailFlowRole: 'accept',
    permissions: null,
    heartbeat: 'protectHeartbeatSocket',
    probe: (_, layout) => isAlive(layout.protectHeartbeatSocket),
  },
  fetch: { mailFlowRole: 'auxiliary', permissions: null, probe: socketProbe('fetchSocket') },
  validate: { mailFlowRole: 'deliver', permissions: null, probe: socketProbe('validateSocket') },
  render: {
    mailFlowRole: 'auxiliary',
    isEnabled: ({ render }) => render !== undefined,
    permissions: null, // It spawns Chromium.
    probe: socketProbe('renderSocket'),
  },
  web: { mailFlowRole: 'auxiliary', permissions: null, probe: socketProbe('webSocket') },
  portal: {
    mailFlowRole: 'auxiliary',
    isEnabled: ({ portal }) => portal !== undefined,
    permissions: portalPermissions,
    probe: portProbe('portal'),
  },
  webmail: {
    mailFlowRole: 'auxiliary',
    isEnabled: ({ webmail, hasDemoWebmail }, layout) =>
      webmail !== undefined || (hasDemoWebmail === true && !hasSeparateServer(layout)),
    permissions: null, // It spawns a sandboxed process for each session.
    probe: async (settings, layout) => {
      const demoPort = settings.hasDemoWebmail && readPairingOffer(layout)?.port;
      return demoPort ? isListening({ host: '127.0.0.1', port: demoPort }) : portProbe('webmail')(settings);
    },
  },
  publish: {
    mailFlowRole: 'auxiliary',
    isEnabled: ({ publish }) => publish !== undefined,
    permissions: publishPermissions,
    probe: portProbe('publish'),
  },
  receive: {
    mailFlowRole: 'accept',
    permissions: receivePermissions,
    probe: async ({ receive, health }) => {
      const probes = receive.listeners.map(({ address, port }) => isListening({ host: address, port }));
      if (health) probes.push(respondsToHttp(health));
      return (await Promise.all(probes)).every(Boolean);
    },
  },
} as const satisfies Readonly<Record<string, ProcessRow>>;

export type ProcessName = keyof typeof PROCESS_TABLE;

export const PROCESS_NAMES = Object.keys(PROCESS_TABLE) as readonly ProcessName[];

const getRow = (name: ProcessName): ProcessRow => PROCESS_TABLE[name];

export const getMailFlowRole = (name: ProcessName): ProcessRow['mailFlowRole'] => getRow(name).mailFlowRole;

export function findHeartbeatSocket(name: ProcessName, layout: Layout): string | null {
  const { heartbeat } = getRow(name);
  return heartbeat ? layout[heartbeat] : null;
}

export const isProcessEnabled = (name: ProcessName, settings: Settings, layout: Layout): boolean =>
  getRow(name).isEnabled?.(settings, layout) ?? true;

/** Returns the Node.js options that confine a process to its own files, and creates the folders it needs. */
export const buildPermissionArgs = (name: ProcessName, settings: Settings, layout: Layout): string[] =>
  getRow(name).permissions?.(settings, layout) ?? [];

/** Checks the lock as well, because another program could be listening on the port. */
export async function isUp(name: ProcessName, settings: Settings, layout: Layout): Promise<boolean> {
  return isLocked(layout.root, name) && getRow(name).probe(settings, layout);
}
