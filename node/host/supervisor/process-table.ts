/**
 * The processes of a gateway: when each runs, which files it may access, and how its health is checked. The supervisor,
 * status, alerts and readiness all read this table. Tests check the UI texts and ARCHITECTURE.md against it.
 *
 * Rows are in dependency order, and processes are stopped in reverse.
 */
import { existsSync } from 'node:fs';
import { receivePermissions } from '#node/mail/receive/permissions.ts';
import { sendPermissions } from '#node/mail/send/permissions.ts';
import { publishPermissions } from '#node/partners/key-server/permissions.ts';
import { portalPermissions } from '#node/partners/portal/permissions.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isAlive } from '#node/platform/ipc/heartbeat.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { isLocked } from './process-lock.ts';

interface ProcessRow {
  /** Which part of mail flow stops without it. Readiness requires every `accept` process. */
  readonly need: 'accept' | 'deliver' | 'beside';
  isWanted(settings: Settings, layout: Layout): boolean;
  /** Node.js permission options that limit its file access. If null, it has all the rights of its user. */
  readonly permissions: ((settings: Settings, layout: Layout) => string[]) | null;
  /** Probes its socket, port or heartbeat. */
  answers(settings: Settings, layout: Layout): Promise<boolean>;
}

const always = (): boolean => true;

const TABLE = {
  ledger: {
    need: 'accept',
    isWanted: always,
    permissions: null,
    answers: (_, l) => isListening({ path: l.ledgerSocket }),
  },
  /** Before `keys`, which calls it. */
  hsm: {
    need: 'beside',
    isWanted: ({ hsm }) => hsm !== undefined,
    permissions: null, // It loads a vendor's library.
    answers: (_, l) => isListening({ path: l.hsmSocket }),
  },
  keys: {
    need: 'accept',
    isWanted: always,
    permissions: null,
    answers: (_, l) => isListening({ path: l.keysSocket }),
  },
  /** Runs once this gateway has created or joined a cluster. */
  peer: {
    need: 'beside',
    isWanted: (_, l) => existsSync(l.clusterFile),
    permissions: null,
    answers: (_, l) => isListening({ path: l.shadowSocket }),
  },
  mailbox: {
    need: 'beside',
    isWanted: ({ tryOut }) => tryOut,
    permissions: null,
    answers: (_, l) => isListening({ path: l.mailboxSocket }),
  },
  send: {
    need: 'deliver',
    isWanted: always,
    permissions: sendPermissions,
    answers: (_, l) => isAlive(l.sendHeartbeatSocket),
  },
  protect: {
    need: 'accept',
    isWanted: always,
    permissions: null,
    answers: (_, l) => isAlive(l.protectHeartbeatSocket),
  },
  fetch: {
    need: 'beside',
    isWanted: always,
    permissions: null,
    answers: (_, l) => isListening({ path: l.fetchSocket }),
  },
  validate: {
    need: 'deliver',
    isWanted: always,
    permissions: null,
    answers: (_, l) => isListening({ path: l.validateSocket }),
  },
  render: {
    need: 'beside',
    isWanted: ({ render }) => render !== undefined,
    permissions: null, // It spawns Chromium.
    answers: (_, l) => isListening({ path: l.renderSocket }),
  },
  web: {
    need: 'beside',
    isWanted: always,
    permissions: null,
    answers: (_, l) => isListening({ path: l.webSocket }),
  },
  portal: {
    need: 'beside',
    isWanted: ({ portal }) => portal !== undefined,
    permissions: portalPermissions,
    answers: async ({ portal }) =>
      portal !== undefined && isListening({ host: portal.address, port: portal.port }),
  },
  webmail: {
    need: 'beside',
    isWanted: ({ webmail }) => webmail !== undefined,
    permissions: null, // It spawns a sandboxed process for each session.
    answers: async ({ webmail }) =>
      webmail !== undefined && isListening({ host: webmail.address, port: webmail.port }),
  },
  publish: {
    need: 'beside',
    isWanted: ({ publish }) => publish !== undefined,
    permissions: publishPermissions,
    answers: async ({ publish }) =>
      publish !== undefined && isListening({ host: publish.address, port: publish.port }),
  },
  receive: {
    need: 'accept',
    isWanted: always,
    permissions: receivePermissions,
    answers: async ({ receive }) => {
      const all = receive.listeners.map(({ address, port }) => isListening({ host: address, port }));
      return (await Promise.all(all)).every(Boolean);
    },
  },
} as const satisfies Readonly<Record<string, ProcessRow>>;

export type ProcessName = keyof typeof TABLE;

export const PROCESS_NAMES = Object.keys(TABLE) as readonly ProcessName[];

export const needOf = (name: ProcessName): ProcessRow['need'] => TABLE[name].need;

export const isWanted = (name: ProcessName, settings: Settings, layout: Layout): boolean =>
  TABLE[name].isWanted(settings, layout);

/** Returns the Node.js options that confine a process to its own files, and creates the folders it needs. */
export const permissionsOf = (name: ProcessName, settings: Settings, layout: Layout): string[] =>
  TABLE[name].permissions?.(settings, layout) ?? [];

/** Checks the lock as well, because another program could be listening on the port. */
export async function isUp(name: ProcessName, settings: Settings, layout: Layout): Promise<boolean> {
  return isLocked(layout.root, name) && TABLE[name].answers(settings, layout);
}
