/** Explains a start-up failure caused by a setting: its name, its line, and what to do. */

import { valueAt } from '#domain/kernel/text/yaml-errors.ts';
import { bracketHost } from './bracket-host.ts';
import { findClashesAmong, listListeningPorts, resolveHealthEndpoint } from './listening-ports.ts';
import { readConfigText } from './read-config-text.ts';
import { readYaml } from './read-yaml.ts';
import type { Settings } from './settings.ts';

type Path = readonly (string | number)[];
type ListenError = NodeJS.ErrnoException & { address?: string; port?: number };

/** Returns `sealgate.yaml:12: web.port`, or only the name if the line is unknown. */
export function formatSettingLocation({ file, shared = [] }: Settings, path: Path): string {
  const name = path.join('.');
  try {
    const yaml = file === undefined ? null : readYaml(readConfigText(file).text, { isLenient: true });
    const parsed = yaml !== null && 'value' in yaml ? yaml : null;
    const isInFile = parsed !== null && valueAt(parsed.value, path) !== undefined;
    const isShared = shared.some((entry) => `${name}.`.startsWith(`${entry}.`));
    if (isShared && !isInFile) return `shared setting ${name}`;
    return parsed ? `${file}:${parsed.getLine(path)}: ${name}` : name;
  } catch {
    return name; // The file has changed since start-up.
  }
}

const ADVICE: Readonly<Record<string, string>> = {
  EADDRINUSE: 'is in use by another program: stop that one, or choose another port',
  EADDRNOTAVAIL: 'is not an address of this machine',
  EACCES: 'may not be opened by this user: ports below 1024 need the capability CAP_NET_BIND_SERVICE',
};

/** Returns null unless the error is a failure to open a configured port. */
export function describePortProblem(error: unknown, settings: Settings): string | null {
  const { syscall, code = '', address = '', port } = error as ListenError;
  const advice = ADVICE[code];
  const isListenError = syscall === 'listen' || syscall === 'bind'; // `bind` is reported for shared sockets (node:cluster).
  if (!isListenError || advice === undefined || port === undefined) return null;
  const ports = listListeningPorts({ ...settings, health: resolveHealthEndpoint(settings) });
  // A confined process cannot look into the data directory to see whether the gateway is in a cluster.
  const openPorts = ports.filter(
    ({ path: [section] }) => section !== 'cluster' && (section !== 'mailboxPort' || settings.tryOut),
  );
  const clash = code === 'EADDRINUSE' && findClashesAmong(openPorts).find((item) => item.port === port);
  if (clash) return `${formatSettingLocation(settings, clash.path)}: ${clash.problem}`;
  const path = ports.find((candidate) => candidate.port === port)?.path;
  return path ? `${formatSettingLocation(settings, path)}: ${bracketHost(address)}:${port} ${advice}` : null;
}
