/** The package files that let operators install upgrades. They have no effect until the socket is enabled. */
import { readFileSync } from 'node:fs';

const file = (name: string, path: string, mode = 0o644) => ({
  path,
  text: readFileSync(new URL(name, import.meta.url), 'utf8'),
  mode,
});

export const UPGRADE_FILES = [
  file('sealgate-upgrade.socket', 'usr/lib/systemd/system/sealgate-upgrade.socket'),
  file('sealgate-upgrade@.service', 'usr/lib/systemd/system/sealgate-upgrade@.service'),
  file('web.conf', 'usr/lib/systemd/system/sealgate-web.service.d/upgrade.conf'),
  file('install-newer.sh', 'usr/libexec/sealgate/install-newer', 0o755),
];
