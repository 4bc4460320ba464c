/** Identifies what a settings file says, regardless of its comments and layout. */
import { createHash } from 'node:crypto';
import { isPlainObject } from './entry-paths.ts';

/** Stands in for a missing file. */
export const DEMO_SETTINGS_TEXT = 'tryOut: true';

const sortKeys = (_: string, value: unknown): unknown =>
  isPlainObject(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value;

export const hashSettingValue = (value: unknown): string =>
  createHash('sha256')
    .update(JSON.stringify(value ?? null, sortKeys))
    .digest('hex');

/** `fileValues` is the parsed file. `data` only says where the gateway is, and the command line can override it. */
export const hashSettingsFile = (fileValues: unknown): string =>
  hashSettingValue({ ...(fileValues as object), data: undefined });
