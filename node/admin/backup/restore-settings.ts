/**
 * Restores `sealgate.yaml` from an unpacked backup, along with the files that it references. The manifest lists the
 * referenced files under `named`.
 *
 * A backup never controls where a file is written. A referenced file that already exists here with the same content
 * stays in place. Any other goes into a new folder next to the settings, and its setting is updated.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { type Document, parseDocument } from 'yaml';
import { ENTRY, type Manifest } from '#node/admin/backup/format/manifest.ts';
import { readSettingsText } from '#node/platform/config/load-settings.ts';
import { normaliseYaml } from '#node/platform/config/read-yaml.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

export interface RestoredSettings {
  readonly file: string;
  /** Where the previous settings file was saved. */
  readonly before: string | null;
  /** Settings whose path differs from the one in the backup. */
  readonly changed: readonly { readonly entry: string; readonly path: string }[];
}

/** Returns null for a backup made in demo mode without a settings file. */
export function restoreSettings(
  unpacked: string,
  { named: referencedFiles }: Manifest,
  { settingsFile, data }: { settingsFile: string; data: string },
): RestoredSettings | null {
  const backedUpFile = join(unpacked, ENTRY.settings);
  if (!existsSync(backedUpFile)) return null;
  const folder = dirname(settingsFile);
  mkdirSync(folder, { recursive: true });
  const { text } = readSettingsText(backedUpFile, ENTRY.settings);
  const document = parseWithoutAnchors(text);
  const changed: { entry: string; path: string }[] = [];
  const setPath = (entry: readonly (string | number)[], path: string): void => {
    document.setIn(entry, path);
    changed.push({ entry: entry.join('.'), path });
  };
  if (resolve(folder, String(document.get('data') ?? 'data')) !== data) setPath(['data'], data);
  let filesFolder: string | null = null;
  for (const [index, { entry, path, inData }] of referencedFiles.entries()) {
    const currentPath = resolve(folder, String(document.getIn(entry)));
    // An uploaded or ACME certificate is restored with the data folder, and is renewed only there.
    if (inData !== undefined && existsSync(join(unpacked, ENTRY.data, inData))) {
      if (currentPath !== join(data, inData)) setPath(entry, join(data, inData));
      continue;
    }
    const bytes = readFileSync(join(unpacked, ENTRY.named + index));
    if (hasContent(currentPath, bytes)) continue;
    filesFolder ??= mkdtempSync(join(folder, 'restored-files-'));
    const target = join(filesFolder, `${index + 1}-${basename(path)}`);
    writeDurable(target, bytes);
    setPath(entry, relative(folder, target));
  }
  const before = existsSync(settingsFile) ? `${settingsFile}.before-restore-${Date.now()}` : null;
  if (before) writeDurable(before, readFileSync(settingsFile));
  writeDurable(settingsFile, changed.length > 0 ? document.toString() : readFileSync(backedUpFile));
  return { file: settingsFile, before, changed };
}

/** Expands YAML anchors, so that a single setting can be changed wherever its value came from. */
function parseWithoutAnchors(text: string): Document {
  const document = parseDocument(normaliseYaml(text));
  const hasAnchors = /(^|\s)\*[\w-]+\s*($|[,\]}#])/m.test(text);
  return hasAnchors ? parseDocument(JSON.stringify(document.toJS(), null, 2)) : document;
}

function hasContent(path: string, bytes: Buffer): boolean {
  try {
    return readFileSync(path).equals(bytes);
  } catch {
    return false;
  }
}
