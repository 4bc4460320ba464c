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
import { changedYaml, type EntryChange } from './changed-yaml.ts';
import { readSettingsText, settingsOfText } from './load-settings.ts';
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
  /** The result of both. */
  readonly settings: Settings;
}

type RunningSettings = Pick<Settings, 'file' | 'data'>;

/** The file's path, or the path where the next start will look for it. */
export const settingsFileOf = ({ file }: RunningSettings): string => file ?? resolve(SETTINGS_FILE);

/** The file's text or, if there is no file, an equivalent of the defaults. */
export function settingsText(running: RunningSettings): string {
  const file = settingsFileOf(running);
  if (!existsSync(file)) {
    const relativeData = relative(dirname(file), running.data);
    const data = JSON.stringify(relativeData.startsWith('..') ? running.data : relativeData || '.');
    return `# Settings of this machine. All keys: docs/reference/configuration.md\n\ndata: ${data}\ntryOut: true\n`;
  }
  const written = readSettingsText(file, file);
  // A file with undecodable characters must be fixed by hand, because its meaning is unknown.
  const loss = written.lossIn(settingsOfText(written, file, file, running.data));
  if (loss) throw new SettingsError(`${loss.place}: ${loss.problem}`);
  return written.text;
}

/**
 * Applies the changes to the file on disk, which may be newer than `running`, without writing it. Also rejects new
 * entries that would have no effect, and implausible numbers.
 */
export function draftSettings(
  running: RunningSettings,
  changes: readonly EntryChange[],
  shared: SettingsDraft['shared'] = unchangedShared(running),
): SettingsDraft {
  const file = settingsFileOf(running);
  const read = (text: string, values: readonly SharedValue[]): Settings =>
    settingsOfText({ text, lossIn: () => null }, file, basename(file), running.data, values);
  const before = settingsText(running);
  const after = changes.length === 0 ? before : changedYaml(before, changes);
  if (after === null)
    throw new SettingsError(`${file}: this entry is shared with others by an anchor (&): change it by hand`);
  const settings = read(after, shared.after);
  rejectNewFindings(read(before, shared.before), settings);
  return { file, before, after, shared, settings };
}

/** Throws if `after` has an entry without effect, or an implausible number, that `before` did not have. */
export function rejectNewFindings(before: Settings, after: Settings): void {
  const findings = ({ ignored = [], warnings = [] }: Settings) => [...ignored, ...warnings];
  const known = new Set(findings(before).map(({ problem }) => problem));
  const newFindings = findings(after).filter(({ problem }) => !known.has(problem));
  if (newFindings.length > 0)
    throw new SettingsError(newFindings.map((i) => `${i.place}: ${i.problem}`).join('\n'));
}

function unchangedShared({ data }: RunningSettings): SettingsDraft['shared'] {
  const { values } = readSharedFile(data);
  return { before: values, after: values };
}

/** Resolves a symbolic link, so that it is preserved. */
const realFile = (file: string): string => (existsSync(file) ? realpathSync(file) : file);

const previousOf = (file: string): string => `${realFile(file)}.before`;

/** False if the administrator has made the file or its folder read-only. */
export function canWriteSettings(running: RunningSettings): boolean {
  const file = realFile(settingsFileOf(running));
  try {
    for (const path of [dirname(file), file].filter(existsSync)) accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function replace(path: string, content: string | Uint8Array, mode: number): void {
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

const modeOf = (file: string): number => (existsSync(file) ? statSync(file).mode & 0o777 : 0o644);

export function writeSettings({ file, before, after, settings }: SettingsDraft): void {
  if (!canWriteSettings(settings))
    throw new SettingsError(`The gateway's user may not write ${file} or its folder: change it by hand`);
  if (settingsText(settings) !== before)
    throw new SettingsError(`${file} was changed in the meantime: reload it`);
  replace(previousOf(file), existsSync(file) ? readFileSync(file) : before, modeOf(file));
  replace(realFile(file), after, modeOf(file));
}

/** Restores the version from before the last `writeSettings`. Returns false if there is none. */
export function restorePreviousSettings(running: RunningSettings): boolean {
  const file = settingsFileOf(running);
  if (!existsSync(previousOf(file))) return false;
  replace(realFile(file), readFileSync(previousOf(file)), modeOf(file));
  return true;
}
