/** Gives the Debian package's `sealgate-hsm` service its PIN, and access to the files of its token. Runs as root. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { PACKAGE_SETTINGS, serviceUnitName } from '#node/platform/runtime/unit.ts';

export const PIN_CREDENTIAL = 'hsm-pin';
const SERVICE = serviceUnitName('hsm');
const CREDENTIAL_FILE = join(dirname(PACKAGE_SETTINGS), `${PIN_CREDENTIAL}.cred`);
/** Beside the administrator's `override.conf`, which adds to it. */
const DROP_IN = `/etc/systemd/system/${SERVICE}.service.d/hsm-setup.conf`;

/** The message is for the administrator. */
export class HsmUnitError extends Error {}

export interface TokenFiles {
  readonly module: string;
  /** Where SoftHSM stores the token. */
  readonly folder: string | undefined;
}

export const hasHsmUnit = (settingsFile: string | undefined): boolean =>
  settingsFile === PACKAGE_SETTINGS && existsSync(`/usr/lib/systemd/system/${SERVICE}.service`);

/** Takes effect when the service next starts. */
export function configureHsmUnit(token: TokenFiles, pin: string): void {
  const credential = run('systemd-creds', ['encrypt', `--name=${PIN_CREDENTIAL}`, '-', '-'], pin);
  replaceFile(CREDENTIAL_FILE, credential, 0o600, { sync: 'fsync', exclusive: true });
  const lines = [
    '# Written by `sealgate hsm setup`. Add your own lines with `systemctl edit sealgate-hsm`.',
    '[Service]',
    `LoadCredentialEncrypted=${PIN_CREDENTIAL}:${CREDENTIAL_FILE}`,
    ...listGrants(token),
  ];
  mkdirSync(dirname(DROP_IN), { recursive: true });
  replaceFile(DROP_IN, `${lines.join('\n')}\n`, 0o644, { sync: 'fsync', ignoreUmask: true });
  run('systemctl', ['daemon-reload']);
}

/** SoftHSM's files are private to the user who created them, so the service cannot read what root has added to a token. */
export function handOverSoftHsmFolder(folder: string): void {
  run('chown', ['--recursive', '-P', '--from=root', SERVICE, '--', folder]);
}

function listGrants({ module, folder }: TokenFiles): string[] {
  if (module.includes('opencryptoki'))
    return ['SupplementaryGroups=pkcs11', 'ReadWritePaths=/var/lib/opencryptoki -/run/lock/opencryptoki'];
  if (folder === undefined) return [];
  const tokens = dirname(folder);
  const { gid } = statSync(tokens);
  const { SOFTHSM2_CONF } = process.env;
  return [
    `ReadWritePaths="${tokens}"`,
    ...(gid === 0 ? [] : [`SupplementaryGroups=${gid}`]),
    ...(SOFTHSM2_CONF ? [`Environment="SOFTHSM2_CONF=${SOFTHSM2_CONF}"`] : []),
  ];
}

function run(program: string, args: readonly string[], input = ''): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, { input, encoding: 'utf8' });
  if (status !== 0) throw new HsmUnitError(`${program} failed: ${error?.message ?? stderr.trim()}`);
  return stdout;
}
