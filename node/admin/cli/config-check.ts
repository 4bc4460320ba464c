/** `sealgate config check`: a `sealgate.yaml` before a gateway is started with it. Nothing else is opened. */
import { existsSync, statSync } from 'node:fs';
import { configuredCertificate, TLS_PARTS } from '#node/pki/tls/listener-certificate.ts';
import { readAuthorityFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { pathsIn } from '#node/platform/config/settings-files.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';
import { isClosedToUser, noGateway } from './admin-client.ts';
import type { Command } from './command.ts';

/** The gateway reads it anew for each connection, so that it may come later. */
function passwordProblem({ domain, passwordFile }: Settings['send']['routes'][number]): string[] {
  try {
    if (passwordFile !== undefined) readPasswordFile(passwordFile);
    return [];
  } catch (error) {
    return [`passwordFile of the route for ${domain}: ${(error as Error).message}: its mail waits`];
  }
}

/** The gateway reads both files for each request. */
function fetchProblems({ fetch }: Settings): string[] {
  const files = [
    ['fetch.proxy.passwordFile', fetch.proxy?.passwordFile, readPasswordFile],
    ['fetch.tlsCaFile', fetch.tlsCaFile, readAuthorityFile],
  ] as const;
  return files.flatMap(([entry, path, read]) => {
    try {
      if (path !== undefined) read(path);
      return [];
    } catch (error) {
      return [`${entry}: ${(error as Error).message}: outgoing requests fail`];
    }
  });
}

/** A device may come later, too, but its library is installed before. */
function hsmProblems({ hsm }: Settings): string[] {
  if (!hsm) return [];
  return [hsm.module, hsm.pin?.file]
    .filter((path) => path !== undefined && !existsSync(path))
    .map((path) => `hsm: there is no ${path}: what needs keys of the token waits`);
}

function pinFileProblems({ hsm }: Settings): string[] {
  const file = hsm?.pin?.file;
  const READ_BY_ALL = 0o004;
  if (file === undefined || !existsSync(file) || (statSync(file).mode & READ_BY_ALL) === 0) return [];
  return [`hsm: every user may read the PIN: chmod 600 ${file}`];
}

/** The services of the Debian package see neither home folders nor the machine's /tmp. */
function hiddenFileProblems(settings: Settings): string[] {
  if (settings.file !== PACKAGE_SETTINGS) return [];
  return pathsIn(settingsSchema, settings)
    .filter(({ path }) => /^\/(root|home|tmp|var\/tmp)\//.test(path))
    .map(
      ({ entry, path }) => `${entry.join('.')}: the services cannot reach ${path}: put it into /etc/sealgate`,
    );
}

export const configCheck: Command = {
  usage: 'config check',
  does: 'checks sealgate.yaml, also for settings that would have no effect',
  async run({ settings, layout, print }) {
    if (settings.file === undefined && isClosedToUser(SETTINGS_FILE)) throw noGateway(layout);
    const { file = '', ignored = [], warnings = [] } = settings;
    for (const part of TLS_PARTS) configuredCertificate(settings, part);
    const lines = [
      ...ignored.map(({ place, problem }) => `${place}: ${problem}`),
      ...settings.send.routes.flatMap(passwordProblem),
      ...fetchProblems(settings),
      ...hsmProblems(settings),
      ...pinFileProblems(settings),
      ...hiddenFileProblems(settings),
    ];
    const right =
      file === '' ? 'there is no sealgate.yaml here: the gateway would start as a try-out' : 'correct';
    const all = [...lines, ...warnings.map(({ place, problem }) => `${place}: warning: ${problem}`)];
    print({ file, ignored, warnings }, all.length > 0 ? all : [right]);
    return lines.length === 0;
  },
};
