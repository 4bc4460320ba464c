/** The container's only writable folder, which holds `sealgate.yaml` and `data/`, and the identity set by its environment. */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { type KnownMember, readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { isWebmailOnly } from '#node/platform/config/webmail-only.ts';

/** An error whose message is shown to the administrator. */
export class ContainerError extends Error {}

export type Role = 'gateway' | 'witness';

export const VOLUME = dirname(SETTINGS_FILE);

/** False for a new volume, and while the container waits for an invitation. */
export const hasSettings = (): boolean => existsSync(SETTINGS_FILE);

/** Without settings, the data folder is `data/` in the working directory, which is the volume. */
export const containerLayout = (): Layout => dataLayout(loadSettings(undefined, undefined).data);

/** What the container still needs before it can start, or null. */
export function findMissingPrerequisite(): string | null {
  if (getJoinRole() !== 'webmail') return hasSettings() ? null : 'an invitation: sealgate-container join';
  try {
    return hasSettings() && isWebmailOnly(containerLayout())
      ? null
      : 'its settings: sealgate webmail-only enable';
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    return `valid settings: ${error.message}`; // The administrator may still be copying them in.
  }
}

/** Returns null if the container starts as a standalone gateway. */
export function getJoinRole(): Role | 'webmail' | null {
  const role = process.env.SEALGATE_JOINS_AS || null;
  if (role === null || role === 'gateway' || role === 'witness' || role === 'webmail') return role;
  throw new ContainerError(`SEALGATE_JOINS_AS: gateway, witness or webmail, not ${role}`);
}

/** The settings that differ between cluster members. Only ports that the host publishes are reachable from outside. */
export function memberSettings() {
  const node = process.env.SEALGATE_NODE || 'gateway-1';
  const host = process.env.SEALGATE_CLUSTER_HOST || node;
  return {
    node,
    data: 'data',
    cluster: {
      peer: { address: '0.0.0.0', advertise: `${bracketHost(host)}:2528` },
      etcd: { address: '0.0.0.0', advertiseHost: host },
    },
  };
}

/** The witness's membership record, or null if the data folder does not belong to a witness. */
export function findWitness(layout: Layout): KnownMember | null {
  const file = readClusterFile(layout);
  return file?.members.find(({ node, role }) => node === file.node && role === 'witness') ?? null;
}
