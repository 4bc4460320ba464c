/**
 * Merges the cluster's shared settings below the entries of `sealgate.yaml`. Sections are merged key by key, and lists
 * are replaced as a whole. The file also supplies what is never shared: listeners' addresses and routes' passwords.
 */
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import {
  type GatewayLocation,
  resolveSharedValues,
  type SharedValue,
} from '#domain/admin/setup/shared-settings.ts';
import { valueAt } from '#domain/kernel/text/yaml-errors.ts';
import { isPlainObject, withEntry } from './entry-paths.ts';
import { passwordTarget } from './password-target.ts';
import { readYaml } from './read-yaml.ts';
import { type Settings, settingsSchema } from './settings.ts';
import { SettingsError } from './settings-error.ts';

/** Demo mode delivers nothing, so it must not receive the cluster's mail or hold its mailboxes. */
export const isOffInDemoMode = (name: string): boolean =>
  ['receive.listeners', 'receive.submission', 'service.addresses', 'webmail'].includes(name);

function readGatewayLocation(fileValues: unknown): GatewayLocation {
  const node = settingsSchema.shape.node.safeParse(valueAt(fileValues, ['node'])).data ?? '';
  return { node, site: String(valueAt(fileValues, ['cluster', 'site']) ?? '') };
}

/** The shared values that apply to the gateway with this file, whether or not the file overrides them. */
export function selectApplicableValues(fileValues: unknown, values: readonly SharedValue[]): SharedValue[] {
  const isDemo = valueAt(fileValues, ['tryOut']) === true;
  return resolveSharedValues(values, readGatewayLocation(fileValues)).filter(
    ({ name }) => !(isDemo && isOffInDemoMode(name)),
  );
}

function parseValue({ name, value }: SharedValue, keepUnits: boolean): unknown {
  const plain = readYaml(value, { isLenient: true, keepUnits: true });
  if ('problems' in plain) throw new SettingsError(`shared setting ${name}: ${plain.problems[0]?.message}`);
  if (keepUnits) return plain.value;
  // The unit of a quantity depends on its key.
  const key = name.split('.').at(-1) ?? '';
  const keyed = readYaml(stringify({ [key]: plain.value }), { isLenient: true });
  return valueAt('value' in keyed ? keyed.value : null, [key]);
}

function withOwnAddresses(listeners: unknown, fileValues: unknown): unknown {
  if (!Array.isArray(listeners)) return listeners;
  return listeners.map((row) => {
    const addresses = valueAt(fileValues, ['receive', 'addresses']);
    const isListed =
      isPlainObject(addresses) && isPlainObject(row) && Object.hasOwn(addresses, `${row.name}`);
    return isListed ? { address: addresses[`${row.name}`], ...row } : row;
  });
}

/** `fileValues` is the parsed file. `names` lists the entries that come from the shared settings, wholly or in part. */
export function mergeShared(
  fileValues: unknown,
  values: readonly SharedValue[],
  { keepUnits = false } = {},
): { merged: unknown; names: string[] } {
  let merged = fileValues;
  const names: string[] = [];
  for (const shared of selectApplicableValues(fileValues, values)) {
    const path = shared.name.split('.');
    // The schema rejects a file with a section of the wrong type, which merging would hide.
    const sections = path.map((_, depth) => valueAt(fileValues, path.slice(0, depth)));
    if (sections.some((section) => section !== undefined && !isPlainObject(section))) continue;
    const fileValue = valueAt(fileValues, path);
    const value = parseValue(shared, keepUnits);
    // A proxy is never combined, so that a shared address cannot receive this gateway's password.
    const isCombined = isPlainObject(fileValue) && isPlainObject(value) && shared.name !== 'fetch.proxy';
    if (fileValue !== undefined && !isCombined) continue;
    const completed = shared.name === 'receive.listeners' ? withOwnAddresses(value, fileValues) : value;
    merged = withEntry(merged, path, isCombined ? { ...value, ...fileValue } : completed);
    names.push(shared.name);
  }
  return { merged, names };
}

/** Gives each route that has a user but no password the file that `send.credentials` lists for exactly its target. */
export function withCredentials(settings: Settings): Settings {
  const { credentials = [], routes } = settings.send;
  const completed = routes.map((route) => {
    if (route.user === undefined || route.passwordFile !== undefined) return route;
    const found = credentials.find((row) => isDeepStrictEqual(passwordTarget(row), passwordTarget(route)));
    return found ? { ...route, passwordFile: found.passwordFile } : route;
  });
  return { ...settings, send: { ...settings.send, routes: completed } };
}
