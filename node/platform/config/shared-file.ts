/**
 * The shared settings that this gateway runs with: a copy from the event log, which processes need before that log is
 * open. Written by `sealgate cluster join` and `web`, and rolled back by the supervisor.
 */
import { existsSync, readFileSync } from 'node:fs';
import { z } from 'zod';
import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { dataLayout } from './layout.ts';
import { SettingsError } from './settings-error.ts';

export const sharedFileSchema = z.object({
  revision: z.number().int().nonnegative(),
  /** The values of all scopes, so that the file stays valid if the gateway moves to another site. */
  values: z.array(z.object({ scope: z.string(), name: z.string(), value: z.string() })),
  /** Set until the supervisor has restarted the processes with these values. */
  needsReload: z.boolean().optional(),
  /** Newer settings with which this gateway did not start. */
  failed: z.object({ version: z.string(), problem: z.string() }).optional(),
});

export type SharedFile = Omit<z.infer<typeof sharedFileSchema>, 'values'> & {
  readonly values: readonly SharedValue[];
};

/** Empty if nothing is shared, and for a user of the CLI who may not enter the data folder. */
export function readSharedFile(dataFolder: string): SharedFile {
  const path = dataLayout(dataFolder).sharedSettings;
  if (process.permission?.has('fs.read', path) === false || !existsSync(path))
    return { revision: 0, values: [] };
  try {
    return sharedFileSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    // Starting without them would send mail by other routes.
    const { code = 'it is damaged' } = error as NodeJS.ErrnoException;
    throw new SettingsError(`${path} cannot be read (${code}): copy it from another gateway of the cluster`);
  }
}

export const formatSharedFile = (file: SharedFile): string => `${JSON.stringify(file, null, 2)}\n`;
