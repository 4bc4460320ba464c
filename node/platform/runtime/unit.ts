/**
 * In the Debian package each process is a service of systemd with a user of its own (docs/adr/0019). Nobody needs the right to start
 * services: who may connect to the socket of one starts it, and the service lasts as long as that connection.
 */
import { chmodSync, existsSync, renameSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';

/** Names the process in each of these services. */
export const UNIT_VARIABLE = 'SEALGATE_UNIT';
export const UNIT_SOCKETS = '/run/sealgate-units';
export const PACKAGE_DATA = '/var/lib/sealgate';
export const PACKAGE_SETTINGS = '/etc/sealgate/sealgate.yaml';
const FIRST_PASSED_FD = 3; // sd_listen_fds(3).

export const isPackaged = (): boolean => UNIT_VARIABLE in process.env;

/** What a person types to start the gateway of this data folder. */
export const startCommandOf = (data: string, otherwise = 'sealgate start'): string =>
  data === PACKAGE_DATA && existsSync(UNIT_SOCKETS) ? 'systemctl start sealgate' : otherwise;

/** Of the service and of its user. */
export const unitNameOf = (name: string): string => `sealgate-${name}`;

/** Each side ends its own half: the end of what the service writes is the end of its process. */
export const connectToUnit = (name: string): Socket =>
  connect({ path: `${UNIT_SOCKETS}/${name}.sock`, allowHalfOpen: true });

/** What a service runs next: variables and a command as for env(1), one word in each line. */
export function writeUnitVariables(path: string, words: readonly string[]): void {
  const broken = words.find((word) => word.includes('\n'));
  if (broken !== undefined) throw new Error(`a line break cannot be part of ${JSON.stringify(broken)}`);
  writeFileSync(`${path}.new`, words.map((word) => `${word}\n`).join(''));
  chmodSync(`${path}.new`, 0o644); // For the user of the service, whatever the umask.
  renameSync(`${path}.new`, path);
}

/** Whether this very process was started by a connection; its children inherit the variables. */
export const isStartedBySocket = (): boolean =>
  isPackaged() && process.env.LISTEN_PID === String(process.pid);

/** The first `count` connections to this service. Later ones wait until it has ended, and systemd closes them. */
export function unitCallers(count: number): Promise<Socket[]> {
  return new Promise((resolve, reject) => {
    const callers: Socket[] = [];
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      socket.on('error', () => {}); // The close follows.
      if (callers.push(socket) < count) return;
      server.close();
      resolve(callers);
    });
    server.on('error', reject).listen({ fd: FIRST_PASSED_FD });
  });
}
