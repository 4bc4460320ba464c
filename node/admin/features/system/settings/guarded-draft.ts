/** Validates operators' changes to the settings, with stricter rules than for a hand-edited file. */

import { isDeepStrictEqual } from 'node:util';
import { parse } from 'yaml';
import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { isHostName } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import { loadConfiguredCertificate, TLS_SECTIONS } from '#node/pki/tls/configured-certificate.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { EntryChange } from '#node/platform/config/apply-yaml-changes.ts';
import {
  draftSettings,
  rejectNewFindings,
  type SettingsDraft,
  settingsFilePath,
} from '#node/platform/config/edit-settings.ts';
import { isPlainObject, withEntry } from '#node/platform/config/entry-paths.ts';
import { findPortClashes } from '#node/platform/config/listening-ports.ts';
import { parseSettingsText } from '#node/platform/config/load-settings.ts';
import { mergeShared } from '#node/platform/config/merge-shared.ts';
import { trustsAnyClient } from '#node/platform/config/open-relay-guard.ts';
import { passwordTarget } from '#node/platform/config/password-target.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { listPaths } from '#node/platform/config/settings-files.ts';
import { toYaml, withoutPasswords } from './settings-entries.ts';

/** Converts a SettingsError to an AdminRefusal. */
export function withSettingsErrors<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof SettingsError)
      throw new AdminRefusal('not-allowed', quotedText(withoutPasswords(error.message)));
    throw error;
  }
}

const addedItems = <T>(before: readonly T[], after: readonly T[]): T[] =>
  after.filter((item) => !before.some((existing) => isDeepStrictEqual(existing, item)));

/** The settings as written. Demo mode ignores the routes, but they apply once it ends. */
function parseRawSettings(text: string, shared: readonly SharedValue[]): Settings {
  const yaml = readYaml(text, { isLenient: true });
  return settingsSchema.parse(mergeShared(('value' in yaml && yaml.value) || {}, shared).merged);
}

/** List indexes are dropped from the name, so that rows can be reordered. */
const listFilePaths = (settings: Settings) =>
  listPaths(settingsSchema, settings).map(({ keyPath, path }) => ({
    name: keyPath.filter((step) => typeof step === 'string').join('.'),
    path,
  }));

const routesWithPassword = ({ send }: Settings): unknown[] =>
  send.routes
    .filter(({ passwordFile }) => passwordFile !== undefined)
    .map((route) => ({ ...passwordTarget(route), passwordFile: route.passwordFile }));

const scannersWithPassword = ({ scan }: Settings): unknown[] =>
  scan.scanners.flatMap(({ server, passwordFile }) =>
    passwordFile === undefined ? [] : [{ server, passwordFile }],
  );

const isReachable = (listener?: { address: string; proxyProtocol?: string[] | undefined }): boolean =>
  listener !== undefined && (!isLoopback(listener.address) || Boolean(listener.proxyProtocol?.length));

function findListenerProblem(before: Settings, after: Settings): string | null {
  const { listeners, submission } = after.receive;
  const reachable = addedItems(before.receive.listeners, listeners).filter(isReachable);
  const openedSubmission = addedItems([before.receive.submission], [submission]).filter(isReachable);
  if (after.tryOut && reachable.length + openedSubmission.length > 0)
    return 'receive: demo mode delivers nothing, so mail from other hosts would be lost. End demo mode first, under Setup';
  const openRelay = reachable.find(trustsAnyClient);
  return openRelay
    ? `receive.listeners: anyone could send mail in your name through "${openRelay.name}". List your mail servers in its peers`
    : null;
}

function findDraftProblem(draft: SettingsDraft): string | null {
  const before = parseRawSettings(draft.before, draft.shared.before);
  const after = parseRawSettings(draft.after, draft.shared.after);
  const [file] = addedItems(listFilePaths(before), listFilePaths(after));
  if (file) return `${file.name}: files and programs can be set only on the host, in ${draft.file}`;
  if (addedItems(routesWithPassword(before), routesWithPassword(after)).length > 0)
    return `send.routes: the file, server, user and TLS mode of a route with a password can be set only on the host, in ${draft.file}`;
  if (addedItems(scannersWithPassword(before), scannersWithPassword(after)).length > 0)
    return `scan.scanners: the server of a scanner with a password can be changed only on the host, in ${draft.file}`;
  const oldProxy = before.fetch.proxy;
  const newProxy = after.fetch.proxy;
  if (
    newProxy?.passwordFile !== undefined &&
    (newProxy.url !== oldProxy?.url || newProxy.user !== oldProxy.user)
  )
    return `fetch.proxy: the address and user of a proxy with a password can be changed only on the host, in ${draft.file}`;
  if (after.hostname !== before.hostname && !isHostName(after.hostname))
    return 'hostname: enter a name such as gateway.example.org';
  return findListenerProblem(before, after);
}

/** Throws AdminRefusal. Never opens a file that the settings did not already name. */
export function createGuardedDraft(
  running: Settings,
  changes: readonly EntryChange[],
  shared?: SettingsDraft['shared'],
): SettingsDraft {
  return withSettingsErrors(() => {
    const draft = draftSettings(running, changes, shared);
    const problem = findDraftProblem(draft);
    if (problem !== null) throw new SettingsError(`${problem}.`);
    for (const part of TLS_SECTIONS) loadConfiguredCertificate(draft.settings, part);
    return draft;
  });
}

/** Throws AdminRefusal if the draft gives two listeners the same port, unless the gateway already runs that way. */
export function rejectPortClashes(running: Settings, { settings }: SettingsDraft): void {
  const [clash] = addedItems(findPortClashes(running), findPortClashes(settings));
  if (clash) throw new AdminRefusal('not-allowed', quotedText(`${clash.path.join('.')}: ${clash.problem}.`));
}

/** A gateway may give a shared listener without an address any address of its own. */
const withDefaultAddress = (row: unknown): unknown =>
  isPlainObject(row) ? { address: '0.0.0.0', ...row } : row;

/** The default settings with this one value. Its errors name the file `value`. */
function parseSharedValue(running: Settings, name: string, yaml: string): Settings {
  const value: unknown = parse(yaml) ?? undefined;
  const valueWithDefaults =
    name === 'receive.listeners' && Array.isArray(value) ? value.map(withDefaultAddress) : value;
  const text = toYaml(withEntry({}, name.split('.'), valueWithDefaults));
  const source = { text, findEncodingLoss: () => null };
  return parseSettingsText(source, settingsFilePath(running), 'value', running.data, []);
}

function parseOldSharedValue(running: Settings, name: string, yaml: string): Settings {
  try {
    return parseSharedValue(running, name, yaml);
  } catch {
    return parseSharedValue(running, name, ''); // An invalid value must remain replaceable.
  }
}

/**
 * Validates a shared value (YAML) on its own, because this gateway may override it or be outside its scope.
 * `extraCheck` is called once the value is known to match the schema. Throws AdminRefusal.
 */
export function guardSharedValue(
  running: Settings,
  name: string,
  oldValue: string,
  newValue: string,
  extraCheck: () => string | null,
): void {
  try {
    const before = parseOldSharedValue(running, name, oldValue);
    const after = parseSharedValue(running, name, newValue);
    const problem = extraCheck() ?? findListenerProblem(before, after);
    if (problem !== null) throw new SettingsError(`${problem}.`);
    rejectNewFindings(before, after);
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    throw new AdminRefusal(
      'not-allowed',
      quotedText(withoutPasswords(error.message).replace(/^value:\d+: /gm, '')),
    );
  }
}
