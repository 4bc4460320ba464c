/**
 * Changes entries of `sealgate.yaml`: comments stay, the result is read as a start reads it, the file is replaced whole, and
 * the version before is kept beside it.
 *
 * Shape:  `draftSettings` writes nothing; `writeSettings` writes a draft; `putBackSettings` undoes the last one. No process
 *         takes the file up by this. Files that entries name are not opened: `givenCertificate` checks those of a draft.
 * Errors: SettingsError, whose message is for the operator. The file is then as it was.
 */
import {
  accessSync,
  chmodSync,
  closeSync,
  constants,
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import { changedYaml, type EntryChange } from './changed-yaml.ts';
import { readSettingsText, settingsOfText } from './load-settings.ts';
import type { Settings } from './settings.ts';
import { SettingsError } from './settings-error.ts';
import { SETTINGS_FILE } from './settings-path.ts';

export interface SettingsDraft {
  readonly file: string;
  /** The text that was changed, and the new one. */
  readonly before: string;
  readonly after: string;
  /** What a start makes of `after`. */
  readonly settings: Settings;
}

type Running = Pick<Settings, 'file' | 'data'>;

/** Where the file is, or where the next start looks for one. */
export const settingsFileOf = ({ file }: Running): string => file ?? resolve(SETTINGS_FILE);

/** What the file says. Where there is none yet: a text that means the same as none. */
export function settingsText(running: Running): string {
  const file = settingsFileOf(running);
  if (!existsSync(file)) {
    const inside = relative(dirname(file), running.data);
    const data = JSON.stringify(inside.startsWith('..') ? running.data : inside || '.');
    return `# Settings of this machine. All keys: docs/reference/configuration.md\n\ndata: ${data}\ntryOut: true\n`;
  }
  const written = readSettingsText(file, file);
  // What cannot be read now is mended by hand: nobody knows what it means.
  const loss = written.lossIn(settingsOfText(written, file, file, undefined));
  if (loss) throw new SettingsError(`${loss.place}: ${loss.problem}`);
  return written.text;
}

/** Of the file as it is now, which may be newer than `running`. Also refuses entries that would have no effect, and implausible numbers. */
export function draftSettings(running: Running, changes: readonly EntryChange[]): SettingsDraft {
  const file = settingsFileOf(running);
  const read = (text: string): Settings =>
    settingsOfText({ text, lossIn: () => null }, file, basename(file), running.data);
  const before = settingsText(running);
  const after = changedYaml(before, changes);
  if (after === null)
    throw new SettingsError(`${file}: this entry is shared with others by an anchor (&): change it by hand`);
  const settings = read(after);
  const findings = ({ ignored = [], warnings = [] }: Settings) => [...ignored, ...warnings];
  const known = new Set(findings(read(before)).map(({ problem }) => problem));
  const idle = findings(settings).filter(({ problem }) => !known.has(problem));
  if (idle.length > 0) throw new SettingsError(idle.map((i) => `${i.place}: ${i.problem}`).join('\n'));
  return { file, before, after, settings };
}

/** A link stays a link. */
const realFile = (file: string): string => (existsSync(file) ? realpathSync(file) : file);

const previousOf = (file: string): string => `${realFile(file)}.before`;

/** False where the owner of the machine keeps the file to himself. */
export function canWriteSettings(running: Running): boolean {
  const file = realFile(settingsFileOf(running));
  try {
    for (const path of [dirname(file), file].filter(existsSync)) accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function replace(path: string, content: string | Uint8Array, mode: number): void {
  const beside = `${path}.new`;
  try {
    rmSync(beside, { force: true });
    writeFileSync(beside, content, { mode, flag: 'wx', flush: true });
    chmodSync(beside, mode); // Whatever the umask: who could read the settings still can.
    renameSync(beside, path);
    const folder = openSync(dirname(path), 'r');
    try {
      fsyncSync(folder);
    } finally {
      closeSync(folder);
    }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new SettingsError(`${path} cannot be written (${code}): check its folder's rights and free space`);
  }
}

const modeOf = (file: string): number => (existsSync(file) ? statSync(file).mode & 0o777 : 0o644);

export function writeSettings({ file, before, after, settings }: SettingsDraft): void {
  if (!canWriteSettings(settings))
    throw new SettingsError(`The gateway's user may not write ${file} or its folder: change it by hand`);
  if (settingsText(settings) !== before)
    throw new SettingsError(`${file} was changed meanwhile: look at it again`);
  replace(previousOf(file), existsSync(file) ? readFileSync(file) : before, modeOf(file));
  replace(realFile(file), after, modeOf(file));
}

/** The version before the last `writeSettings` is the file again. False when none is kept. */
export function restorePreviousSettings(running: Running): boolean {
  const file = settingsFileOf(running);
  if (!existsSync(previousOf(file))) return false;
  replace(realFile(file), readFileSync(previousOf(file)), modeOf(file));
  return true;
}
