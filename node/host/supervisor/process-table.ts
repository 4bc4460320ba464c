/**
 * The processes of a gateway: which there are, when one belongs to it, what it may touch, and whether it is there. Supervisor,
 * status, alarms and readiness all read this table; the texts of the page and ARCHITECTURE.md are tested against it.
 *
 * In the order of their needs; stopped in the opposite order, so that none loses what it needs before its end.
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
  /** What mail stands still without: `accept` is asked for readiness, too. */
  readonly need: 'accept' | 'deliver' | 'beside';
  isWanted(settings: Settings, layout: Layout): boolean;
  /** The files that it may touch, as options of Node; null: those of the gateway's user. */
  readonly permissions: ((settings: Settings, layout: Layout) => string[]) | null;
  /** Where it answers, or its sign of life. */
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
  /** Before `keys`, which asks it. */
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
  /** From the moment on that this gateway has joined a cluster or made one. */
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
    answers: (_, l) => isAlive(l.sendPulseSocket),
  },
  protect: {
    need: 'accept',
    isWanted: always,
    permissions: null,
    answers: (_, l) => isAlive(l.protectPulseSocket),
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
    permissions: null, // It starts programs.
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
    permissions: null, // It starts a process for each partner who is signed in, and gives it rights of its own.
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

/** Node's own options for a process: no way to files that are not its own. Folders that it needs are made. */
export const permissionsOf = (name: ProcessName, settings: Settings, layout: Layout): string[] =>
  TABLE[name].permissions?.(settings, layout) ?? [];

/** It runs, and answers. Who else may answer at its port is not it. */
export async function isUp(name: ProcessName, settings: Settings, layout: Layout): Promise<boolean> {
  return isLocked(layout.root, name) && TABLE[name].answers(settings, layout);
}
