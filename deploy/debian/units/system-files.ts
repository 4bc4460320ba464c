/** The package's systemd files: units and system users. */
import { readFileSync } from 'node:fs';
import { ALL_PROCESSES, userOf } from '#node/host/systemd/rights-table.ts';
import { UPGRADE_FILES } from '../upgrade/upgrade-files.ts';
import { GATEWAY_UNITS } from './gateway-units.ts';
import { processUnits, RUN_WORDS } from './process-units.ts';

export interface SystemFile {
  /** The absolute path without its leading slash. */
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

const readSibling = (name: string): string => readFileSync(new URL(name, import.meta.url), 'utf8');

/**
 * sysusers.d(5). All users are in the supervisor's group, which may read the settings. The supervisor is in the group
 * of `web`, which may write them.
 */
const USERS = [
  ...ALL_PROCESSES.map((name) => `u ${userOf(name)} - "Sealgate${name === 'start' ? '' : ` ${name}`}"\n`),
  ...ALL_PROCESSES.filter((name) => name !== 'start').map((name) => `m ${userOf(name)} sealgate\n`),
  `m sealgate ${userOf('web')}\n`,
].join('');

const DEBIAN_ETCD_DROP_IN = `# Sealgate runs its own etcd on the same ports. Start Debian's service only if it already has data.
[Unit]
ConditionDirectoryNotEmpty=/var/lib/etcd
`;

export function systemFiles(): SystemFile[] {
  const units = {
    ...GATEWAY_UNITS,
    ...processUnits(),
    'sealgate-network.service': readSibling('sealgate-network.service'),
    'etcd.service.d/sealgate.conf': DEBIAN_ETCD_DROP_IN,
  };
  return [
    ...Object.entries(units).map(([name, text]) => ({
      path: `usr/lib/systemd/system/${name}`,
      text,
      mode: 0o644,
    })),
    { path: 'usr/lib/sysusers.d/sealgate.conf', text: USERS, mode: 0o644 },
    { path: RUN_WORDS.slice(1), text: readSibling('run-words.sh'), mode: 0o755 },
    ...UPGRADE_FILES,
  ];
}
