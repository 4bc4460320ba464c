/**
 * The client of the root service that installs newer versions (deploy/debian/upgrade/install-newer.sh).
 *
 * Only the user of `web` can open its socket. Calls reject with a message for the operator if the service refuses or
 * times out.
 */
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const TIMEOUT_MS = 60_000; // apt may have to read all its lists first.

export interface Installation {
  readonly version: string;
  readonly startedAtMs: number;
  readonly status: 'running' | 'done' | 'failed';
  /** The last lines of apt's output, if it failed. */
  readonly problem: string;
}

export interface Installer {
  /** Whether the machine's administrator has enabled the service. */
  isAvailable(): boolean;
  /** Versions newer than the installed one, newest last. */
  listVersions(): Promise<readonly string[]>;
  /** Null if nothing has been installed yet. */
  getLastInstallation(): Promise<Installation | null>;
  /** Resolves once the installation has started. It restarts the gateway. */
  install(version: string): Promise<void>;
}

/** `socket` is undefined unless the gateway was installed from the Debian package. */
export function createInstaller(socket: string | undefined): Installer {
  return {
    isAvailable: () => socket !== undefined && existsSync(socket),
    listVersions: async () => linesWithPrefix('offer', await call(socket, 'offers')),
    async getLastInstallation() {
      const lines = await call(socket, 'last');
      const [version, started, status] = linesWithPrefix('last', lines)[0]?.split(' ') ?? [];
      if (version === undefined) return null;
      const problem = linesWithPrefix('said', lines).join(' / '); // apt's output.
      return {
        version,
        startedAtMs: Number(started),
        status: status === 'running' || status === 'done' ? status : 'failed',
        problem,
      };
    },
    async install(version) {
      await call(socket, `install ${version}`);
    },
  };
}

const linesWithPrefix = (prefix: string, lines: readonly string[]): string[] =>
  lines.flatMap((line) => (line.startsWith(`${prefix} `) ? [line.slice(prefix.length + 1)] : []));

function call(path: string | undefined, request: string): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => reject(new Error(`the service sealgate-upgrade ${reason}`));
    if (path === undefined) return fail('is not on this machine');
    const socket = connect({ path, timeout: TIMEOUT_MS });
    const lines: string[] = [];
    socket.on('timeout', () => socket.destroy());
    socket.on('close', () => fail('has not answered: journalctl -t sealgate-upgrade'));
    const response = createInterface({ input: socket });
    response.on('error', (error: Error) => fail(`cannot be reached (${error.message})`));
    response.on('line', (line) => {
      if (line !== 'end') {
        lines.push(line);
        return;
      }
      const [refusal] = linesWithPrefix('refused', lines);
      if (refusal === undefined) resolve(lines);
      else fail(`refuses: ${refusal}`);
      socket.destroy();
    });
    socket.end(`${request}\n`);
  });
}
