/** Splits a settings entry into its shareable part and its host-specific parts: files, passwords and addresses. */

import { isDeepStrictEqual } from 'node:util';
import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { valueAt } from '#domain/kernel/text/yaml-errors.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { EntryChange } from '#node/platform/config/apply-yaml-changes.ts';
import { isShareable } from '#node/platform/config/declared-settings.ts';
import { isPlainObject, withEntry } from '#node/platform/config/entry-paths.ts';
import { mergeShared } from '#node/platform/config/merge-shared.ts';
import { passwordTarget } from '#node/platform/config/password-target.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { listPaths } from '#node/platform/config/settings-files.ts';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';
import { withoutPasswords } from './settings-entries.ts';
import type { KeepReason } from './settings-types.ts';

type Row = Record<string, unknown>;

/** Whether only one machine can listen on it. That includes a virtual address, which only its holder can bind. */
const isHostAddress = (address: unknown): address is string =>
  typeof address === 'string' && !isLoopback(address) && !isWildcard(address);

export function findHostAddress(name: string, value: unknown): string | undefined {
  const addresses = name === 'web.address' ? [value] : [value].flat().map((row) => valueAt(row, ['address']));
  return addresses.find(isHostAddress);
}

/** Why no gateway may take this value from the event log, or null. */
export function findSharingProblem({ name, value }: Omit<SharedValue, 'scope'>): string | null {
  if (!isShareable(name)) return `${name} cannot be shared: each gateway sets it in its sealgate.yaml`;
  if (withoutPasswords(value) !== value) return `${name}: a shared setting cannot contain a password`;
  // It must be read exactly as a gateway reads it: another parser can see other keys.
  const { merged } = mergeShared({}, [{ scope: 'cluster', name, value }]);
  const [file] = listPaths(settingsSchema, merged as Settings);
  if (!file) return null;
  const advice =
    name === 'send.routes'
      ? 'Give the route only its user, and run sealgate routes set-password'
      : "Set it in each gateway's sealgate.yaml";
  return `${file.keyPath.join('.')}: a shared setting cannot name a file. ${advice}`;
}

export interface SplitEntry {
  readonly shared: unknown;
  /** The changes to `sealgate.yaml` that leave only the host's parts there. */
  readonly changes: readonly EntryChange[];
}

function splitListeners(rows: readonly Row[]): SplitEntry {
  const hostRows = rows.filter(({ address }) => isHostAddress(address));
  return {
    shared: rows.map((row) => (hostRows.includes(row) ? withEntry(row, ['address'], undefined) : row)),
    changes: [
      { path: ['receive', 'listeners'], value: undefined },
      ...hostRows.map(({ name, address }) => ({
        path: ['receive', 'addresses', String(name)],
        value: address,
      })),
    ],
  };
}

function splitRoutes(rows: readonly Row[], rawSettings: unknown): SplitEntry {
  const { send } = settingsSchema.parse({ send: { routes: rows.map(withoutDurations) } });
  const added = send.routes
    .filter(({ passwordFile }) => passwordFile !== undefined)
    .map((route) => ({ ...passwordTarget(route), passwordFile: route.passwordFile }));
  const credentials = [...((valueAt(rawSettings, ['send', 'credentials']) ?? []) as Row[]), ...added];
  const uniqueCredentials = credentials.filter(
    (row, index) => credentials.findIndex((other) => isDeepStrictEqual(row, other)) === index,
  );
  return {
    shared: rows.map((row) => withEntry(row, ['passwordFile'], undefined)),
    changes: [
      { path: ['send', 'routes'], value: undefined },
      ...(added.length > 0 ? [{ path: ['send', 'credentials'], value: uniqueCredentials }] : []),
    ],
  };
}

/** Omits durations, which still have units that the schema does not accept. */
const withoutDurations = ({ retryAfterMs, lifetimeMs, ...rest }: Row): Row => rest;

function splitSection(name: string, section: Row): SplitEntry {
  const isHostEntry = ([key, value]: [string, unknown]): boolean =>
    key === 'address' ? isHostAddress(value) : ['tlsCertificate', 'tlsKey'].includes(key);
  const hostEntries = Object.entries(section).filter(isHostEntry);
  const shared = Object.fromEntries(Object.entries(section).filter((pair) => !isHostEntry(pair)));
  // A gateway that lacks the certificate must not fall back to plain HTTP.
  if (name === 'publish' && section.tlsCertificate !== undefined) shared.tls = 'own-ca';
  const remainder = hostEntries.length > 0 ? Object.fromEntries(hostEntries) : undefined;
  return { shared, changes: [{ path: name.split('.'), value: remainder }] };
}

/** For a list or a section. */
export function withoutPasswordFiles(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutPasswordFiles);
  if (!isPlainObject(value)) return value;
  const { passwordFile, ...rest } = value;
  return rest;
}

/** Splits an entry of the parsed settings file. Returns null if the file has nothing to share. */
export function splitEntry(
  name: string,
  rawSettings: unknown,
  settings: Settings,
): SplitEntry | KeepReason | null {
  const path = name.split('.');
  const value = valueAt(rawSettings, path);
  const changes = [{ path, value: undefined }];
  // As with `publish` in splitSection: a gateway without the certificate must not fall back to plain HTTP.
  if (name === 'web.tls' && settings.web.tlsCertificate !== undefined) return { shared: 'own-ca', changes };
  if (value === undefined) return null;
  // A webmail server that is paired with a token belongs to this host.
  if (name === 'webmail' && valueAt(value, ['builtIn']) !== true) return null;
  if (name === 'receive.listeners') return splitListeners(value as Row[]);
  if (name === 'send.routes') return splitRoutes(value as Row[], rawSettings);
  if (name === 'scan.scanners' && settings.scan.scanners.some(({ socket }) => socket)) return 'own-address';
  if (name === 'scan.scanners' || name === 'fetch.proxy') {
    const shared = withoutPasswordFiles(value);
    // The file keeps an entry with a password, which the other gateways get through the vault.
    return { shared, changes: isDeepStrictEqual(shared, value) ? changes : [] };
  }
  if (isPlainObject(value)) return splitSection(name, value);
  return findHostAddress(name, value) ? 'own-address' : { shared: value, changes };
}

/** The value that the gateway runs with. A certificate file takes precedence over `tls`, whichever value that has. */
export function effectiveValue(settings: Settings, name: string): unknown {
  const { web, publish } = settings;
  if (name === 'web.tls' && web.tlsCertificate !== undefined) return 'own-ca';
  if (name === 'publish' && publish?.tlsCertificate !== undefined) return { ...publish, tls: 'own-ca' };
  return valueAt(settings, name.split('.'));
}

const addressScope = (address: string): string => (isLoopback(address) ? 'loopback' : 'network');

function withoutHostParts(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutHostParts);
  if (!isPlainObject(value)) return value;
  const isLocal = isLoopback(String(value.address ?? value.host));
  const parts = Object.entries(value).flatMap(([key, part]): [string, unknown][] => {
    if (part === undefined || key === 'tlsKey' || (isLocal && /port$/i.test(key))) return [];
    if (key === 'tlsCertificate' && 'tls' in value) return [];
    if (key === 'tlsCertificate' || key === 'passwordFile') return [[key, true]];
    return [[key, key === 'address' ? addressScope(String(part)) : withoutHostParts(part)]];
  });
  return Object.fromEntries(parts.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** The effective value without host-specific parts: paths, own addresses and loopback ports. */
export function comparableValue(settings: Settings, name: string): unknown {
  if (name === 'webmail' && !settings.webmail?.builtIn) return null;
  if (name === 'web.address') return addressScope(settings.web.address);
  if (name === 'web.port' && isLoopback(settings.web.address)) return null;
  return withoutHostParts(effectiveValue(settings, name)) ?? null;
}
