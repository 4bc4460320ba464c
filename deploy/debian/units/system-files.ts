/** All files of the package that systemd reads: units, users, folders. */
import { readFileSync } from 'node:fs';
import { UPGRADE_FILES } from '../upgrade/upgrade-files.ts';

export interface SystemFile {
  /** From the root of the machine, without the first slash. */
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

export function systemFiles(): SystemFile[] {
  const units = ['sealgate.service', 'sealgate-network.service'].map((name) => ({
    path: `usr/lib/systemd/system/${name}`,
    text: readFileSync(new URL(`../${name}`, import.meta.url), 'utf8'),
    mode: 0o644,
  }));
  return [...units, ...UPGRADE_FILES];
}
