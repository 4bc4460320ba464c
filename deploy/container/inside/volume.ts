/** The one folder that a container can write: `sealgate.yaml`, and `data/` beside it. And who the environment says that it is. */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { bracketed } from '#node/platform/config/bracketed.ts';
import { type Layout, layoutOf } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';

/** The message is for the administrator. */
export class ContainerError extends Error {}

export type Role = 'gateway' | 'witness';

export const VOLUME = dirname(SETTINGS_FILE);

/** False in a new volume, and in one that waits for its invitation. */
export const hasSettings = (): boolean => existsSync(SETTINGS_FILE);

/** Without settings it is `data/` in the working folder, which is the volume. */
export const ownLayout = (): Layout => layoutOf(loadSettings(undefined, undefined).data);

/** Null: it begins as a gateway of its own. */
export function joinsAs(): Role | null {
  const role = process.env.SEALGATE_JOINS_AS || null;
  if (role === null || role === 'gateway' || role === 'witness') return role;
  throw new ContainerError(`SEALGATE_JOINS_AS: gateway or witness, not ${role}`);
}

/** The settings in which the members of a cluster differ. Only what the host publishes is reached from elsewhere. */
export function ownEntries() {
  const node = process.env.SEALGATE_NODE || 'gateway-1';
  const host = process.env.SEALGATE_CLUSTER_HOST || node;
  return {
    node,
    data: 'data',
    cluster: {
      peer: { address: '0.0.0.0', advertise: `${bracketed(host)}:2528` },
      etcd: { address: '0.0.0.0', advertiseHost: host },
    },
  };
}
