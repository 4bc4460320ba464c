/** The settings that the gateways share with this server, kept on disk so that it can start without them. */

import { join } from 'node:path';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { pickBasicSettings, type SharedSettings, sharedSettingsSchema } from './protocol/shared-settings.ts';

export interface StoredSettings {
  /** Null until a gateway has sent them. */
  readonly get: () => SharedSettings | null;
  readonly save: (received: SharedSettings) => void;
}

export function openSharedSettings(folder: string): StoredSettings {
  const sharedPath = join(folder, 'all-settings.json');
  const basicPath = join(folder, 'settings.json'); // The first releases can read this one after a downgrade.
  const saved = readTextIfExists(sharedPath) ?? readTextIfExists(basicPath);
  let shared: SharedSettings | null = saved ? sharedSettingsSchema.parse(JSON.parse(saved)) : null;
  return {
    get: () => shared,
    save(received) {
      writeDurable(sharedPath, JSON.stringify(received));
      writeDurable(basicPath, JSON.stringify(pickBasicSettings(received)));
      shared = received;
    },
  };
}
