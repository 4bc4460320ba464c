/**
 * The client of the root service that installs newer versions (deploy/debian/upgrade/install-newer.sh).
 *
 * Only the user of `web` can open its socket. Calls reject with a message for the operator if the service refuses or
 * times out.
 */
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const ANSWER_MS = 60_000; // apt may have to read all its lists first.

export interface Installation {
  readonly version: string;
  readonly begunAtMs: number;
  readonly end: 'running' | 'done' | 'failed';
  /** The last lines of apt's output, if it failed. */
  readonly problem: string;
}

export interface Installer {
  /** Whether the machine's administrator has enabled the service. */
  isThere(): boolean;
  /** Versions newer than the installed one, newest last. */
  offers(): Promise<readonly string[]>;
  /** Null if nothing has been installed yet. */
  last(): Promise<Installation | null>;
  /** Resolves once the installation has started. It restarts the gateway. */
  install(version: string): Promise<void>;
}

/** `socket` is undefined unless the gateway was installed from the Debian package. */
export function installerAt(socket: string | undefined): Installer {
  return {
    isThere: () => socket !== undefined && existsSync(socket),
    offers: async () => behind('offer', await ask(socket, 'offers')),
    async last() {
      const lines = await ask(socket, 'last');
      const [version, started, end] = behind('last', lines)[0]?.split(' ') ?? [];
      if (version === undefined) return null;
      const problem = behind('said', lines).join(' / ');
      return {
        version,
        begunAtMs: Number(started),
        end: end === 'running' || end === 'done' ? end : 'failed',
        problem,
      };
    },
    install: async (version) => void (await ask(socket, `install ${version}`)),
  };
}

const behind = (word: string, lines: readonly string[]): string[] =>
  lines.flatMap((line) => (line.startsWith(`${word} `) ? [line.slice(word.length + 1)] : []));

function ask(path: string | undefined, request: string): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => reject(new Error(`the service sealgate-upgrade ${reason}`));
    if (path === undefined) return fail('is not on this machine');
    const socket = connect({ path, timeout: ANSWER_MS });
    const lines: string[] = [];
    socket.on('timeout', () => socket.destroy());
    socket.on('close', () => fail('has not answered: journalctl -t sealgate-upgrade'));
    const response = createInterface({ input: socket });
    response.on('error', (error: Error) => fail(`cannot be reached (${error.message})`));
    response.on('line', (line) => {
      if (line !== 'end') return void lines.push(line);
      const [refusal] = behind('refused', lines);
      if (refusal === undefined) resolve(lines);
      else fail(`refuses: ${refusal}`);
      socket.destroy();
    });
    socket.end(`${request}\n`);
  });
}
