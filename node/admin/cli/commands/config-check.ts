/** `sealgate config check`: finds problems in sealgate.yaml and in the files that it names. */

import { existsSync, statSync } from 'node:fs';
import { isAccessDenied, noGatewayError } from '#node/admin/client/admin-client.ts';
import { loadConfiguredCertificate, TLS_SECTIONS } from '#node/pki/tls/configured-certificate.ts';
import { findPortClashes } from '#node/platform/config/listening-ports.ts';
import { readCaFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { listPaths } from '#node/platform/config/settings-files.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { formatSettingLocation } from '#node/platform/config/start-problem.ts';
import { PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';
import { command } from '../core/command.ts';
import { flatten, type Lines } from '../core/output.ts';

export const checkCommand = command({
  summary: 'Check sealgate.yaml, including settings that would have no effect',
  details: 'Needs no running gateway.',
  async run({ settings, layout, print }) {
    if (settings.file === undefined && isAccessDenied(SETTINGS_FILE)) throw noGatewayError(layout);
    const { file = '', ignored = [], warnings = [] } = settings;
    for (const section of TLS_SECTIONS) loadConfiguredCertificate(settings, section);
    const problems = flatten([
      ignored.map(({ place, problem }) => `${place}: ${problem}`),
      findPortClashes(settings).map(
        ({ path, problem }) => `${formatSettingLocation(settings, path)}: ${problem}`,
      ),
      fileProblems(settings),
      hsmProblems(settings),
      sandboxProblems(settings),
    ]);
    const findings = [...problems, ...warnings.map(({ place, problem }) => `${place}: warning: ${problem}`)];
    print(
      { file, ignored: ignored.map(({ place, problem }) => ({ place, problem })), warnings },
      findings,
      findings.length === 0 &&
        (file === ''
          ? 'there is no sealgate.yaml here: the gateway would start in demo mode'
          : `No problems found in ${file}.`),
    );
    return problems.length === 0;
  },
});

/** The gateway reads these files on each use, so it would start without them. */
function fileProblems({ send, fetch }: Settings): Lines {
  const check = (
    label: string,
    path: string | undefined,
    read: (path: string) => unknown,
    consequence: string,
  ): Lines => {
    try {
      if (path !== undefined) read(path);
      return null;
    } catch (error) {
      return `${label}: ${(error as Error).message}: ${consequence}`;
    }
  };
  return [
    send.routes.map(({ domain, name, passwordFile }) =>
      check(
        `passwordFile of the route for ${name ?? domain}`,
        passwordFile,
        readPasswordFile,
        'its mail waits',
      ),
    ),
    check('fetch.proxy.passwordFile', fetch.proxy?.passwordFile, readPasswordFile, 'outgoing requests fail'),
    check('fetch.tlsCaFile', fetch.tlsCaFile, readCaFile, 'outgoing requests fail'),
  ];
}

const WORLD_READABLE = 0o004;

/** The device may be attached later, but its library must already be installed. */
function hsmProblems({ hsm }: Settings): Lines {
  const pinFile = hsm?.pin?.file;
  return [
    [hsm?.module, pinFile].map(
      (path) =>
        path !== undefined &&
        !existsSync(path) &&
        `hsm: ${path} does not exist: anything that needs the token's keys waits`,
    ),
    pinFile !== undefined &&
      existsSync(pinFile) &&
      (statSync(pinFile).mode & WORLD_READABLE) !== 0 &&
      `hsm: every user may read the PIN: chmod 600 ${pinFile}`,
  ];
}

/** The services of the Debian package cannot see home directories or the machine's /tmp. */
const sandboxProblems = (settings: Settings): Lines =>
  settings.file === PACKAGE_SETTINGS &&
  listPaths(settingsSchema, settings)
    .filter(({ path }) => /^\/(root|home|tmp|var\/tmp)\//.test(path))
    .map(
      ({ keyPath, path }) =>
        `${keyPath.join('.')}: the services cannot reach ${path}: put it into /etc/sealgate`,
    );
