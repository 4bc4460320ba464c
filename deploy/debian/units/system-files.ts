/** The package's systemd files: units and system users. */
import { readFileSync } from 'node:fs';
import { ALL_PROCESSES, systemUserName } from '#node/host/systemd/rights-table.ts';
import { ADDRESS_UNITS, ADDRESS_USER } from './address-units.ts';
import { GATEWAY_UNITS } from './gateway-units.ts';
import { processUnits, RUN_ARGV_SCRIPT } from './process-units.ts';

export interface SystemFile {
  /** The absolute path without its leading slash. */
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

const readSibling = (name: string): string => readFileSync(new URL(name, import.meta.url), 'utf8');

const userDescription = (name: string): string => (name === 'start' ? 'Sealgate' : `Sealgate ${name}`);

/**
 * sysusers.d(5). The gateway's users are in the supervisor's group, which may read the settings. The supervisor is in the group
 * of `web`, which may write them.
 */
const USERS = [
  ...ALL_PROCESSES.map((name) => `u ${systemUserName(name)} - "${userDescription(name)}"\n`),
  ...ALL_PROCESSES.filter((name) => name !== 'start').map((name) => `m ${systemUserName(name)} sealgate\n`),
  `m sealgate ${systemUserName('web')}\n`,
  `u ${ADDRESS_USER} - "Sealgate address"\n`,
].join('');

const DEBIAN_ETCD_DROP_IN = `# Sealgate runs its own etcd on the same ports. Start Debian's service only if it already has data.
[Unit]
ConditionDirectoryNotEmpty=/var/lib/etcd
`;

export function systemFiles(): SystemFile[] {
  const units = {
    ...GATEWAY_UNITS,
    ...processUnits(),
    ...ADDRESS_UNITS,
    'sealgate-network.service': readSibling('sealgate-network.service'),
    'etcd.service.d/sealgate.conf': DEBIAN_ETCD_DROP_IN,
    // These let operators install upgrades. They have no effect until the socket is enabled.
    'sealgate-upgrade.socket': readSibling('../upgrade/sealgate-upgrade.socket'),
    'sealgate-upgrade@.service': readSibling('../upgrade/sealgate-upgrade@.service'),
    'sealgate-web.service.d/upgrade.conf': readSibling('../upgrade/web.conf'),
  };
  const file = (path: string, text: string, mode = 0o644): SystemFile => ({ path, text, mode });
  return [
    ...Object.entries(units).map(([name, text]) => file(`usr/lib/systemd/system/${name}`, text)),
    file('usr/lib/sysusers.d/sealgate.conf', USERS),
    file(RUN_ARGV_SCRIPT.slice(1), readSibling('run-words.sh'), 0o755),
    file('usr/libexec/sealgate/install-newer', readSibling('../upgrade/install-newer.sh'), 0o755),
  ];
}
