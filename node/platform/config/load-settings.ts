/**
 * Loads `sealgate.yaml`, merged with the cluster's shared settings. An unknown key or invalid value is an error that
 * names its line.
 *
 * Without a file, the gateway runs in demo mode in `data/`: it listens on loopback only, and all outgoing mail goes to
 * the demo mailbox.
 */

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { ZodError } from 'zod';
import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { valueAt, valueProblem } from '#domain/kernel/text/yaml-errors.ts';
import { isLoopback } from './address-syntax.ts';
import { isShareable } from './declared-settings.ts';
import { withoutIgnored } from './ignored-entries.ts';
import { mergeShared, withCredentials } from './merge-shared.ts';
import { findOpenRelay, trustsAnyClient } from './open-relay-guard.ts';
import { readConfigText } from './read-config-text.ts';
import { TextFileError } from './read-text-file.ts';
import { readYaml } from './read-yaml.ts';
import { findServiceConflict } from './service-conflict.ts';
import { type SettingFinding, type Settings, settingsSchema } from './settings.ts';
import { SettingsError } from './settings-error.ts';
import { listPaths, withAbsolutePaths } from './settings-files.ts';
import { SETTINGS_FILE } from './settings-path.ts';
import { DEMO_SETTINGS_TEXT, hashSettingsFile } from './settings-version.ts';
import { readSharedFile } from './shared-file.ts';

/** In demo mode all outgoing mail goes to the local mailbox, whatever routes the file has. */
function withDemoRoute(settings: Settings): Settings {
  const mailbox = { host: '127.0.0.1', port: settings.mailboxPort, tls: 'none' as const };
  const namedRoutes = settings.send.routes.flatMap(({ name, organisation }) =>
    name === undefined ? [] : [{ ...mailbox, domain: '', name, organisation }],
  );
  return { ...settings, send: { ...settings.send, routes: [{ domain: '*', ...mailbox }, ...namedRoutes] } };
}

/** Removes a disabled `webmail` section. Without any section, demo mode (`tryOut`) runs its own server. */
function resolveWebmailSection(settings: Settings): Settings {
  const { webmail, ...withoutWebmail } = settings;
  if (webmail === undefined) return settings.tryOut ? { ...settings, hasDemoWebmail: true } : settings;
  return webmail.builtIn === false ? withoutWebmail : settings;
}

/** `web` writes the shared settings, even if `sealgate.yaml` is read-only. They must not give it a file or a program. */
function rejectUnshareable(
  settings: Settings,
  names: readonly string[],
  merged: unknown,
  fileValues: unknown,
): void {
  const file = listPaths(settingsSchema, settings).find(
    ({ keyPath }) => valueAt(merged, keyPath) !== valueAt(fileValues, keyPath),
  );
  const entry = names.find((name) => !isShareable(name)) ?? file?.keyPath.join('.');
  if (entry !== undefined)
    throw new SettingsError(`shared setting ${entry}: only ${SETTINGS_FILE} can set this`);
}

/** `name` is the file name for error messages. `resolveDataFolder` resolves the data folder as the file names it. */
function parseSettings(
  text: string,
  name: string,
  resolveDataFolder: (data: string) => string,
  sharedValues?: readonly SharedValue[],
): Settings {
  const yaml = readYaml(text, { isLenient: true });
  if ('problems' in yaml)
    throw new SettingsError(
      yaml.problems.map(({ line, message }) => `${name}:${line}: ${message}`).join('\n'),
    );
  const fileValues = yaml.value ?? {};
  const data = resolveDataFolder(
    settingsSchema.shape.data.safeParse(valueAt(fileValues, ['data'])).data ?? '',
  );
  const { merged, names: shared } = mergeShared(fileValues, sharedValues ?? readSharedFile(data).values);
  const formatLocation = createLocationFormatter({ name, values: fileValues, getLine: yaml.getLine }, shared);
  // Compiling the schema would take longer than this one use of it.
  const parsed = settingsSchema.safeParse(merged, { jitless: true });
  if (!parsed.success) throw new SettingsError(describeIssues(parsed.error, merged, formatLocation));
  rejectUnshareable(parsed.data, shared, merged, fileValues);
  rejectUnsafeListeners(parsed.data, formatLocation);
  const ignored: SettingFinding[] = [];
  const settings = withoutIgnored(
    withCredentials({ ...parsed.data, ...(shared.length > 0 && { shared }) }),
    (path) => valueAt(merged, path),
    data,
    (path, problem, missingPassword) => {
      ignored.push({ place: formatLocation(path), problem, ...(missingPassword && { missingPassword }) });
    },
  );
  const warnings = yaml.warnings.map(({ line, key, message }) => ({
    place: `${name}:${line}`,
    problem: `${key}: ${message}`,
  }));
  // A firewall may protect such a listener, so it does not prevent the start.
  for (const [index, listener] of settings.receive.listeners.entries())
    if (trustsAnyClient(listener) && !isLoopback(listener.address))
      warnings.push({
        place: formatLocation(['receive', 'listeners', index]),
        problem:
          'anyone who can reach this inside listener can send mail in your name: list your mail servers in its peers',
      });
  return {
    ...resolveWebmailSection(settings),
    ignored,
    warnings,
    fileVersion: hashSettingsFile(fileValues),
  };
}

/** Names the place of an entry: a line of the file, or a shared setting. */
type LocationFormatter = (path: readonly PropertyKey[], unknownKey?: readonly string[]) => string;

function createLocationFormatter(
  file: { readonly name: string; readonly values: unknown; getLine(path: readonly PropertyKey[]): number },
  sharedNames: readonly string[],
): LocationFormatter {
  return (path, unknownKey = []) => {
    const entry = path.join('.') || '(top)';
    const fullPath = [...path, ...unknownKey];
    const isShared = sharedNames.some((name) => `${fullPath.join('.')}.`.startsWith(`${name}.`));
    return isShared && valueAt(file.values, fullPath) === undefined
      ? `shared setting ${entry}`
      : `${file.name}:${file.getLine(fullPath)}: ${entry}`;
  };
}

function describeIssues(error: ZodError, merged: unknown, formatLocation: LocationFormatter): string {
  const messages = error.issues.map((issue) => {
    const unknownKeys = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [];
    return `${formatLocation(issue.path, unknownKeys)}: ${valueProblem(issue, valueAt(merged, issue.path))}`;
  });
  return messages.join('\n');
}

/** Throws for an open relay, or for a setting that would fail after a failover. */
function rejectUnsafeListeners(settings: Settings, formatLocation: LocationFormatter): void {
  const openRelay = findOpenRelay(settings);
  if (openRelay)
    throw new SettingsError(
      `${formatLocation(['receive', 'listeners', openRelay.index, 'peers'])}: ${openRelay.problem}`,
    );
  const conflict = findServiceConflict(settings);
  if (conflict) throw new SettingsError(`${formatLocation(conflict.path)}: ${conflict.problem}`);
}

/** If `file` is given, it must exist. Relative paths in it are resolved against its folder. */
export function loadSettings(file: string | undefined, dataDir: string | undefined): Settings {
  const path = resolve(file ?? SETTINGS_FILE);
  if (!existsSync(path)) {
    if (file) throw new SettingsError(`${file}: no such file`);
    const resolveDataFolder = (data: string): string => resolve(dataDir ?? data);
    const { ignored, warnings, ...settings } = parseSettings(
      DEMO_SETTINGS_TEXT,
      SETTINGS_FILE,
      resolveDataFolder,
    );
    return { ...withDemoRoute(settings), data: resolveDataFolder(settings.data) };
  }
  const name = file ?? SETTINGS_FILE;
  return parseSettingsText(readSettingsText(path, name), path, name, dataDir);
}

/** Parses the text as if it were the file at `path`. `shared` replaces the shared settings in the data folder. */
export function parseSettingsText(
  { text, findEncodingLoss }: ReturnType<typeof readConfigText>,
  path: string,
  name: string,
  dataDir: string | undefined,
  shared?: readonly SharedValue[],
): Settings {
  const resolveDataFolder = (data: string): string =>
    dataDir ? resolve(dataDir) : resolve(path, '..', data);
  const parsed = parseSettings(text, name, resolveDataFolder, shared);
  const { ignored = [] } = parsed;
  const settings = withAbsolutePaths(join(path, '..'), settingsSchema, parsed);
  const encodingProblem = findEncodingLoss(parsed);
  const result = {
    ...settings,
    ignored: encodingProblem === null ? ignored : [...ignored, encodingProblem],
    file: path,
    data: resolveDataFolder(parsed.data),
  };
  return settings.tryOut ? withDemoRoute(result) : result;
}

export function readSettingsText(path: string, name: string): ReturnType<typeof readConfigText> {
  try {
    return readConfigText(path, name);
  } catch (error) {
    if (error instanceof TextFileError) throw new SettingsError(error.message);
    throw error;
  }
}
