/** The settings that running processes take over without a restart (`RunningProcess.reload`). */
import { isDeepStrictEqual } from 'node:util';
import { isPlainObject, withEntry } from './entry-paths.ts';
import type { Settings } from './settings.ts';

type Path = readonly [keyof Settings, ...string[]];

/**
 * Read these from their section at each use, and wrap what is built from them in `derived`. A copy that is made at start-up,
 * or passed to a worker thread, goes stale.
 */
const LIVE_SETTINGS: readonly Path[] = [
  ['send', 'routes'],
  ['send', 'credentials'],
  ['send', 'tlsExcludedDomains'],
  ['send', 'tlsFallbackAfterMs'],
  ...(['receive', 'web', 'portal', 'publish', 'webmail'] as const).flatMap((server) =>
    ['tls', 'tlsCertificate', 'tlsKey'].map((key): Path => [server, key]),
  ),
];

/** These describe the settings, and change with them. */
export const METADATA_KEYS: readonly (keyof Settings)[] = ['ignored', 'warnings', 'shared', 'fileVersion'];

const PATHS = [...LIVE_SETTINGS, ...METADATA_KEYS.map((key): Path => [key])];

/** `name` is dotted, such as `send.routes`. */
export const isLiveSetting = (name: string): boolean => LIVE_SETTINGS.some((path) => path.join('.') === name);

/** Returns a copy that has only the settings whose change needs a restart. */
export function withoutLiveSettings(settings: Settings): Partial<Settings> {
  return PATHS.reduce<unknown>(
    (rest, path) => withEntry(rest, path, undefined),
    settings,
  ) as Partial<Settings>;
}

/** Changes `running` in place, so that everything that holds it, or one of its sections, sees the new values. */
export function adoptLiveSettings(running: Settings, next: Settings): void {
  for (const path of PATHS) copyEntry(running, next, path);
}

function copyEntry(target: unknown, source: unknown, [key = '', ...rest]: readonly string[]): void {
  if (!isPlainObject(target) || !isPlainObject(source)) return;
  if (rest.length > 0) copyEntry(target[key], source[key], rest);
  else if (source[key] === undefined) Reflect.deleteProperty(target, key);
  // An unchanged value keeps its identity, and so what is derived from it.
  else if (!isDeepStrictEqual(target[key], source[key])) target[key] = source[key];
}
