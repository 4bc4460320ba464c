/** What a change of the settings means for a running process. */
import { isDeepStrictEqual } from 'node:util';
import { METADATA_KEYS, withoutLiveSettings } from '#node/platform/config/live-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ProcessName } from './process-table.ts';

export type SettingsEffect = 'none' | 'reload' | 'restart';

/**
 * The only settings read by processes that are costly to restart (a cluster vote, a typed PIN, the demo messages,
 * recipients' sessions). All other processes are affected by any change.
 */
const SETTINGS_READ_BY: Partial<Record<ProcessName, readonly (keyof Settings)[]>> = {
  ledger: ['node', 'cluster', 'hsm'],
  hsm: ['hsm'],
  keys: ['node', 'hsm', 'statusKeyFile'],
  peer: ['node', 'cluster', 'hsm', 'spool', 'receive'],
  mailbox: ['mailboxPort'],
  webmail: ['webmail', 'tryOut', 'hasDemoWebmail', 'service'],
};

/** Of the others, only these depend on `cluster`, so that mail is still accepted while it changes. */
const CLUSTER_SETTINGS_READERS: readonly ProcessName[] = ['protect', 'web'];

function isReadBy(name: ProcessName, key: keyof Settings): boolean {
  if (METADATA_KEYS.includes(key)) return false;
  return (
    SETTINGS_READ_BY[name]?.includes(key) ?? (key !== 'cluster' || CLUSTER_SETTINGS_READERS.includes(name))
  );
}

function differFor(name: ProcessName, before: Partial<Settings>, after: Partial<Settings>): boolean {
  const allKeys = Object.keys({ ...before, ...after }) as (keyof Settings)[];
  return allKeys.some((key) => isReadBy(name, key) && !isDeepStrictEqual(before[key], after[key]));
}

/** Whether it reads live settings, and must confirm every change. */
export const confirmsReloads = (name: ProcessName): boolean =>
  name === 'webmail' || SETTINGS_READ_BY[name] === undefined;

export function findSettingsEffect(name: ProcessName, before: Settings, after: Settings): SettingsEffect {
  // Log forwarding to syslog needs a restart, which for `hsm` is not worth typing the PIN again.
  if (name !== 'hsm' && !before.logs.syslog && after.logs.syslog) return 'restart';
  // A built-in webmail server also listens where `peer` does.
  const isBuiltInWebmail = name === 'webmail' && (after.webmail?.builtIn || after.hasDemoWebmail);
  if (isBuiltInWebmail && before.cluster.peer.address !== after.cluster.peer.address) return 'restart';
  if (differFor(name, withoutLiveSettings(before), withoutLiveSettings(after))) return 'restart';
  return differFor(name, before, after) ? 'reload' : 'none';
}
