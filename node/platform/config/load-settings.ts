/**
 * Loads `sealgate.yaml`. An unknown key or invalid value is an error that names its line.
 *
 * Without a file, the gateway runs in demo mode in `data/`: it listens on loopback only, and all outgoing mail goes to
 * the demo mailbox.
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { valueProblem } from '#domain/kernel/text/yaml-errors.ts';
import { withoutIgnored } from './ignored-entries.ts';
import { findOpenRelay } from './never-inside.ts';
import { TextFileError } from './read-text-file.ts';
import { readYaml } from './read-yaml.ts';
import { type IgnoredSetting, type Settings, settingsSchema } from './settings.ts';
import { SettingsError } from './settings-error.ts';
import { withAbsolutePaths } from './settings-files.ts';
import { SETTINGS_FILE } from './settings-path.ts';
import { readConfigText } from './written-text.ts';

/** In demo mode all outgoing mail goes to the local mailbox, whatever routes the file has. */
function withDemoRoute(settings: Settings): Settings {
  const mailbox = { domain: '*', host: '127.0.0.1', port: settings.mailboxPort, tls: 'none' as const };
  return { ...settings, send: { ...settings.send, routes: [mailbox] } };
}

/** `name` is the file name for error messages. */
function parseSettings(text: string, name: string): Settings {
  const yaml = readYaml(text, { isLenient: true });
  if ('problems' in yaml)
    throw new SettingsError(
      yaml.problems.map(({ line, message }) => `${name}:${line}: ${message}`).join('\n'),
    );
  const parsed = settingsSchema.safeParse(yaml.value ?? {});
  if (parsed.success) {
    const openRelay = findOpenRelay(parsed.data);
    if (openRelay) {
      const path = ['receive', 'listeners', openRelay.index, 'peers'];
      throw new SettingsError(`${name}:${yaml.lineOf(path)}: ${path.join('.')}: ${openRelay.problem}`);
    }
    const ignored: IgnoredSetting[] = [];
    const settings = withoutIgnored(
      parsed.data,
      (path) => valueAt(yaml.value, path),
      (path, problem) => {
        ignored.push({ place: `${name}:${yaml.lineOf(path)}: ${path.join('.')}`, problem });
      },
    );
    const warnings = yaml.warnings.map(({ line, key, message }) => ({
      place: `${name}:${line}`,
      problem: `${key}: ${message}`,
    }));
    return { ...settings, ignored, warnings };
  }
  const messages = parsed.error.issues.map((issue) => {
    const unknown = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [];
    const line = yaml.lineOf([...issue.path, ...unknown]);
    const problem = valueProblem(issue, valueAt(yaml.value, issue.path));
    return `${name}:${line}: ${issue.path.join('.') || '(top)'}: ${problem}`;
  });
  throw new SettingsError(messages.join('\n'));
}

export function valueAt(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce((part, step) => (part as Record<PropertyKey, unknown> | undefined)?.[step], value);
}

/** If `file` is given, it must exist. Relative paths in it are resolved against its folder. */
export function loadSettings(file: string | undefined, dataDir: string | undefined): Settings {
  const path = resolve(file ?? SETTINGS_FILE);
  if (!existsSync(path)) {
    if (file) throw new SettingsError(`${file}: no such file`);
    const settings = withDemoRoute(settingsSchema.parse({ tryOut: true }));
    return { ...settings, data: resolve(dataDir ?? settings.data) };
  }
  const name = file ?? SETTINGS_FILE;
  return settingsOfText(readSettingsText(path, name), path, name, dataDir);
}

/** Parses the text as if it were the file at `path`. */
export function settingsOfText(
  { text, lossIn }: ReturnType<typeof readConfigText>,
  path: string,
  name: string,
  dataDir: string | undefined,
): Settings {
  const read = parseSettings(text, name);
  const { ignored = [] } = read;
  const settings = withAbsolutePaths(join(path, '..'), settingsSchema, read);
  const encodingProblem = lossIn(read);
  const whole = {
    ...settings,
    ignored: encodingProblem === null ? ignored : [...ignored, encodingProblem],
    file: path,
    data: dataDir ? resolve(dataDir) : resolve(path, '..', read.data),
  };
  return settings.tryOut ? withDemoRoute(whole) : whole;
}

export function readSettingsText(path: string, name: string): ReturnType<typeof readConfigText> {
  try {
    return readConfigText(path, name);
  } catch (error) {
    if (error instanceof TextFileError) throw new SettingsError(error.message);
    throw error;
  }
}
