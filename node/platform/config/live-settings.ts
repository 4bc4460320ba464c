/** The settings that running processes take over without a restart (`RunningProcess.reload`). */
import { isPlainObject, withEntry } from './entry-paths.ts';
import type { Settings } from './settings.ts';

type Path = readonly [keyof Settings, ...string[]];

const LIVE_SETTINGS: readonly Path[] = [];

/** These describe the settings, and change with them. */
export const METADATA_KEYS: readonly (keyof Settings)[] = ['ignored', 'warnings', 'shared', 'fileVersion'];

const PATHS = [...LIVE_SETTINGS, ...METADATA_KEYS.map((key): Path => [key])];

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
  else target[key] = source[key];
}
