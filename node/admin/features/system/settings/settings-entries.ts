/** The entries of `sealgate.yaml` as shown to operators. */

import { parse, stringify } from 'yaml';
import type { ChangedEntry } from '#domain/admin/setup/settings-record.ts';
import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { parseQuantity } from '#domain/kernel/text/quantity.ts';
import { valueAt } from '#domain/kernel/text/yaml-errors.ts';
import { mapStrings } from '#domain/users/erasure/mentions.ts';
import { ENTRY_NAMES, getManagingRole, isShareable } from '#node/platform/config/declared-settings.ts';
import type { SettingsDraft } from '#node/platform/config/edit-settings.ts';
import { isPlainObject } from '#node/platform/config/entry-paths.ts';
import { isLiveSetting } from '#node/platform/config/live-settings.ts';
import { mergeShared, selectApplicableValues } from '#node/platform/config/merge-shared.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import type { SettingsEntry } from './settings-types.ts';

/** No entry holds a secret, but a URL may contain a password. */
export const withoutPasswords = (text: string): string =>
  text.replace(/(?<=\/\/)[^\s/]+@|[^\s/:@'"]+:[^\s/@]+@/g, '***@');

/** For a single value, in which a password may also contain a space, a slash or an at sign. */
function withoutCredentials(value: string): string {
  // The host of a valid URL must stay visible, whatever follows it.
  return URL.parse(value)?.host
    ? value.replace(/^([^/]*\/\/)[^/\\?#]*@/, '$1***@')
    : value.replace(/^([^/:]*:\/\/)?[^:]*:.*@/s, '$1***@');
}

/** Empty for undefined. */
export const toYaml = (value: unknown): string =>
  value === undefined ? '' : stringify(value, { lineWidth: 0, aliasDuplicateObjects: false }).trimEnd();

export const formatValue = (value: unknown): string =>
  withoutPasswords(toYaml(mapStrings(value, withoutCredentials)));

function toJson(name: string, value: unknown): string {
  const key = name.split('.').at(-1) ?? '';
  const maskPasswords = (part: unknown): unknown =>
    typeof part === 'string' ? withoutPasswords(withoutCredentials(part)) : part;
  const toNumeric = (part: unknown): unknown =>
    (typeof part === 'string' && parseQuantity(key, part)) || part;
  const numeric = Array.isArray(value) ? value.map(toNumeric) : toNumeric(value);
  return JSON.stringify(numeric, (_, part) => maskPasswords(part)) ?? '';
}

/** Parses a valid settings file. Quantities keep their units. */
export function parseWrittenSettings(text: string): unknown {
  const yaml = readYaml(text, { isLenient: true, keepUnits: true });
  return ('value' in yaml && yaml.value) || {};
}

/** The file can add this host's certificate and address to a shared section without overriding it. */
function overridesShared(fileValue: unknown, shared: unknown): boolean {
  if (!isPlainObject(fileValue) || !isPlainObject(shared)) return fileValue !== undefined;
  return Object.keys(fileValue).some(
    (key) => key in shared || !['tlsCertificate', 'tlsKey', 'address'].includes(key),
  );
}

interface EntryValue {
  /** The value as it is written in `source`. */
  readonly value: unknown;
  /** The value after merging the file with the shared settings. */
  readonly merged: unknown;
  readonly source: string;
  readonly isWritten: boolean;
}

/** Returns a lookup of each entry's value in a valid settings file, falling back to the shared value and the default. */
export function createValueLookup(
  text: string,
  values: readonly SharedValue[] = [],
): (name: string) => EntryValue {
  const rawSettings = parseWrittenSettings(text);
  const combined = mergeShared(rawSettings, values, { keepUnits: true }).merged;
  const applicable = selectApplicableValues(rawSettings, values);
  const defaults = settingsSchema.parse({});
  return (name) => {
    const path = name.split('.');
    const merged = valueAt(combined, path) ?? valueAt(defaults, path);
    const shared = applicable.find((value) => value.name === name);
    const value: unknown = shared && parse(shared.value);
    if (overridesShared(valueAt(rawSettings, path), value))
      return { value: merged, merged, source: 'file', isWritten: true };
    return {
      value: value ?? merged,
      merged,
      source: shared?.scope ?? 'default',
      isWritten: shared !== undefined,
    };
  };
}

/** Returns values rather than the file's text, whose comments may be confidential. */
export function listSettingsEntries(
  text: string,
  values: readonly SharedValue[] = [],
  defaultScope: (name: string, source: string) => string = () => 'file',
): SettingsEntry[] {
  const lookup = createValueLookup(text, values);
  return ENTRY_NAMES.map((name) => {
    const { value, isWritten, source } = lookup(name);
    return {
      name,
      value: formatValue(value),
      json: toJson(name, value),
      isWritten,
      keeper: getManagingRole(name),
      source,
      isShareable: isShareable(name),
      isLive: isLiveSetting(name),
      defaultScope: defaultScope(name, source),
      shared: values.filter((shared) => shared.name === name).map(({ scope, value }) => ({ scope, value })),
    };
  });
}

/** The changes that a draft makes to the file. Adding or removing an override counts even if the value stays the same. */
export function diffDraft({ before, after, shared }: SettingsDraft): ChangedEntry[] {
  const lookupBefore = createValueLookup(before, shared.before);
  const lookupAfter = createValueLookup(after, shared.before);
  const comparisonKey = ({ merged, source }: EntryValue): string =>
    JSON.stringify([merged, ['file', 'default'].includes(source)]);
  return ENTRY_NAMES.filter(
    (name) => comparisonKey(lookupBefore(name)) !== comparisonKey(lookupAfter(name)),
  ).map((name) => ({
    name,
    before: formatValue(lookupBefore(name).merged),
    after: formatValue(lookupAfter(name).merged),
  }));
}
