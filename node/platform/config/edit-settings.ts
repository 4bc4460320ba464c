/**
 * Edits `sealgate.yaml`. Comments are preserved, the result is validated as at start-up, the file is replaced
 * atomically, and the previous version is kept next to it.
 *
 * Running processes do not reload the file, and files that the settings refer to are not opened. On SettingsError,
 * whose message is for the operator, the file is unchanged.
 */
import { accessSync, constants, existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { applyYamlChanges, type EntryChange } from './apply-yaml-changes.ts';
import { parseSettingsText, readSettingsText } from './load-settings.ts';
import type { Settings } from './settings.ts';
import { SettingsError } from './settings-error.ts';
import { SETTINGS_FILE } from './settings-path.ts';
import { readSharedFile } from './shared-file.ts';

export interface SettingsDraft {
  readonly file: string;
  /** The text before and after the change. */
  readonly before: string;
  readonly after: string;
  /** The cluster's shared settings before and after the change. */
  readonly shared: Readonly<Record<'before' | 'after', readonly SharedValue[]>>;
  /** The effective settings after the change. */
  readonly settings: Settings;
}

type RunningSettings = Pick<Settings, 'file' | 'data'>;

/** The file's path, or the path where the next start will look for it. */
export const settingsFilePath = ({ file }: RunningSettings): string => file ?? resolve(SETTINGS_FILE);

/** The file's text or, if there is no file, an equivalent of the defaults. */
export function loadSettingsText(running: RunningSettings): string {
  const file = settingsFilePath(running);
  if (!existsSync(file)) {
    const relativeData = relative(dirname(file), running.data);
    const data = JSON.stringify(relativeData.startsWith('..') ? running.data : relativeData || '.');
    return `# Settings of this machine. All keys: docs/reference/configuration.md\n\ndata: ${data}\ntryOut: true\n`;
  }
  const configText = readSettingsText(file, file);
  // A file with undecodable characters must be fixed by hand, because its meaning is unknown.
  const encodingLoss = configText.findEncodingLoss(parseSettingsText(configText, file, file, running.data));
  if (encodingLoss) throw new SettingsError(`${encodingLoss.place}: ${encodingLoss.problem}`);
  return configText.text;
}

/**
 * Applies the changes to the file on disk, which may be newer than `running`, without writing it. Also rejects new
 * entries that would have no effect, and implausible numbers.
 */
export function draftSettings(
  running: RunningSettings,
  changes: readonly EntryChange[],
  shared: SettingsDraft['shared'] = readCurrentShared(running),
): SettingsDraft {
  const file = settingsFilePath(running);
  const read = (text: string, values: readonly SharedValue[]): Settings =>
    parseSettingsText({ text, findEncodingLoss: () => null }, file, basename(file), running.data, values);
  const before = loadSettingsText(running);
  const after = changes.length === 0 ? before : applyYamlChanges(before, changes);
  if (after === null)
    throw new SettingsError(`${file}: this entry is shared with others by an anchor (&): change it by hand`);
  const settings = read(after, shared.after);
  rejectNewFindings(read(before, shared.before), settings);
  return { file, before, after, shared, settings };
}

/** Throws if `after` has an entry without effect, or an implausible number, that `before` did not have. */
export function rejectNewFindings(before: Settings, after: Settings): void {
  const listFindings = ({ ignored = [], warnings = [] }: Settings) => [...ignored, ...warnings];
  const known = new Set(listFindings(before).map(({ problem }) => problem));
  const newFindings = listFindings(after).filter(
    (finding) => !known.has(finding.problem) && finding.missingPassword !== 'route',
  );
  if (newFindings.length > 0)
    throw new SettingsError(newFindings.map((finding) => `${finding.place}: ${finding.problem}`).join('\n'));
}

function readCurrentShared({ data }: RunningSettings): SettingsDraft['shared'] {
  const { values } = readSharedFile(data);
  return { before: values, after: values };
}

/** Resolves a symbolic link, so that it is preserved. */
const resolveSymlink = (file: string): string => (existsSync(file) ? realpathSync(file) : file);

const backupPath = (file: string): string => `${resolveSymlink(file)}.before`;

/** False if the administrator has made the file or its folder read-only. */
export function canWriteSettings(running: RunningSettings): boolean {
  const file = resolveSymlink(settingsFilePath(running));
  try {
    for (const path of [dirname(file), file].filter(existsSync)) accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function replaceAtomically(path: string, content: string | Uint8Array, mode: number): void {
  try {
    // Everyone who could read the file still can, whatever the umask.
    replaceFile(path, content, mode, { sync: 'fsync', exclusive: true, ignoreUmask: true, suffix: '.new' });
    syncFolder(dirname(path));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new SettingsError(
      `${path} cannot be written (${code}): check the folder's permissions and free space`,
    );
  }
}

const fileMode = (file: string): number => (existsSync(file) ? statSync(file).mode & 0o777 : 0o644);

export function writeSettings({ file, before, after, settings }: SettingsDraft): void {
  if (!canWriteSettings(settings))
    throw new SettingsError(`The gateway's user may not write ${file} or its folder: change it by hand`);
  if (loadSettingsText(settings) !== before)
    throw new SettingsError(`${file} was changed in the meantime: reload it`);
  replaceAtomically(backupPath(file), existsSync(file) ? readFileSync(file) : before, fileMode(file));
  replaceAtomically(resolveSymlink(file), after, fileMode(file));
}

/** Restores the version from before the last `writeSettings`. Returns false if there is none. */
export function restorePreviousSettings(running: RunningSettings): boolean {
  const file = settingsFilePath(running);
  if (!existsSync(backupPath(file))) return false;
  replaceAtomically(resolveSymlink(file), readFileSync(backupPath(file)), fileMode(file));
  return true;
}
