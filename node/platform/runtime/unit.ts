/**
 * In the Debian package, each process is a systemd service with its own user
 * (docs/development/adr/0002-process-isolation.md). No privilege is needed to start one: connecting to its
 * socket activates it, and it runs as long as that connection lasts.
 */
import { existsSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';

/** Set in each service to the name of its process. */
export const UNIT_VARIABLE = 'SEALGATE_UNIT';
export const UNIT_SOCKETS = '/run/sealgate-units';
export const PACKAGE_DATA = '/var/lib/sealgate';
export const PACKAGE_SETTINGS = '/etc/sealgate/sealgate.yaml';
export const FIRST_PASSED_FD = 3; // sd_listen_fds(3).

export const isPackaged = (): boolean => UNIT_VARIABLE in process.env;

/** The command that an administrator uses to start the gateway of this data folder. */
export const startCommand = (dataFolder: string, fallback = 'sealgate start'): string =>
  dataFolder === PACKAGE_DATA && existsSync(UNIT_SOCKETS) ? 'systemctl start sealgate' : fallback;

/** The name of the service and of its user. */
export const serviceUnitName = (name: string): string => `sealgate-${name}`;

/** Half-open, so that the end of the service's output marks the end of its process. */
export const connectToUnit = (name: string): Socket =>
  connect({ path: `${UNIT_SOCKETS}/${name}.sock`, allowHalfOpen: true });

/** Writes the variables and command for a service's next run, in the form of env(1), one argument per line. */
export function writeUnitVariables(path: string, args: readonly string[]): void {
  const multilineArg = args.find((arg) => arg.includes('\n'));
  if (multilineArg !== undefined)
    throw new Error(`a line break cannot be part of ${JSON.stringify(multilineArg)}`);
  const text = args.map((arg) => `${arg}\n`).join('');
  replaceFile(path, text, 0o644, { ignoreUmask: true }); // The service runs as another user.
}

/** Whether this process itself was socket-activated. Its children inherit the variables. */
export const isSocketActivated = (): boolean =>
  isPackaged() && process.env.LISTEN_PID === String(process.pid);

/** Accepts the first `count` connections. Later ones wait until the service exits, and systemd closes them. */
export function acceptUnitConnections(count: number): Promise<Socket[]> {
  return new Promise((resolve, reject) => {
    const sockets: Socket[] = [];
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      socket.on('error', () => {}); // `close` follows.
      sockets.push(socket);
      if (sockets.length < count) return;
      server.close();
      resolve(sockets);
    });
    server.on('error', reject).listen({ fd: FIRST_PASSED_FD });
  });
}
