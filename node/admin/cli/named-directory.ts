/** The directory of the company that a command names. */
import { type DirectorySettings, directoryKey } from '#domain/users/directories.ts';
import type { DirectoryRow } from '#node/admin/features/users/directory-sync/directories-types.ts';
import { type CommandContext, UsageError } from './command.ts';

export const nameOf = ({ words }: CommandContext): string => {
  const [name] = words;
  if (name === undefined) throw new UsageError('the name of a directory is needed');
  return name;
};

export async function knownSettings({ admin }: CommandContext, name: string): Promise<DirectorySettings> {
  const rows = await admin.query<DirectoryRow[]>('directories.list');
  const found = rows.find(({ settings }) => directoryKey(settings.name) === directoryKey(name));
  if (!found) throw new UsageError(`there is no directory ${name}. See: sealgate directories`);
  return found.settings;
}
