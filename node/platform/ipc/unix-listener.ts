/**
 * Listens on a Unix socket and keeps its path.
 *
 * A stale socket is replaced; a live one causes `SocketInUseError`. If the file is removed or overwritten, it is recreated
 * within POLL_MS without affecting open connections. The socket is bound under a temporary name and then renamed,
 * because on closing Node.js unlinks the path that it bound, even if another process owns it by then.
 */

import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

const POLL_MS = 1000;
const WORLD_ACCESS_MODE = 0o666;
const PATH_BYTES_MAX = 108; // sun_path, unix(7).

export class SocketInUseError extends Error {}

export interface UnixListener {
  /** Also closes open connections. */
  close(): Promise<void>;
}

export interface UnixListenerOptions {
  onConnection(socket: Socket): void;
  /** The socket was lost and recreated, or cannot be recreated. Each error is reported once. */
  onLoss(error: Error): void;
  /** The mode of the socket and its companion file. By default, only this user has access. */
  readonly mode?: number | undefined;
  /** A companion file, such as the token. */
  readonly companionFile?: { readonly path: string; readonly text: string } | undefined;
}

export async function listenOnUnixSocket(
  requestedPath: string,
  options: UnixListenerOptions,
): Promise<UnixListener> {
  const path = resolveLink(requestedPath);
  if (Buffer.byteLength(path) > PATH_BYTES_MAX)
    throw new SettingsError(
      `The socket path ${path} is longer than ${PATH_BYTES_MAX} bytes. Use a data folder with a shorter path.`,
    );
  mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
  const keeper = new SocketKeeper({ path, hasOwnFolder: path !== requestedPath }, options);
  await keeper.start();
  return { close: () => keeper.close() };
}

class SocketKeeper {
  readonly #path: string;
  readonly #hasOwnFolder: boolean;
  readonly #options: UnixListenerOptions;
  readonly #sockets = new Set<Socket>();
  #server!: Server;
  #inode: bigint | undefined;
  #timer: NodeJS.Timeout | undefined;
  #reopening: Promise<void> | null = null;
  #lastError = '';

  constructor({ path, hasOwnFolder }: { path: string; hasOwnFolder: boolean }, options: UnixListenerOptions) {
    this.#path = path;
    this.#hasOwnFolder = hasOwnFolder;
    this.#options = options;
  }

  async start(): Promise<void> {
    await this.#open();
    this.#timer = setInterval(() => this.#reopenIfLost(), POLL_MS).unref();
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#reopening;
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const socket of this.#sockets) socket.destroy();
    if (this.#ownsSocketFile()) rmSync(this.#path, { force: true });
    await closed;
  }

  async #open(): Promise<void> {
    if (await isLive(this.#path)) throw new SocketInUseError(`${this.#path} is served by another process`);
    const server = createServer((socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      this.#options.onConnection(socket);
    });
    // Shorter than any socket name, so it is within the limit, too.
    const temporaryPath = join(dirname(this.#path), `.${randomBytes(2).toString('hex')}`);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(temporaryPath, resolve);
    });
    const { mode = FILE_MODE, companionFile } = this.#options;
    // In a folder of its own, anyone who can enter may probe the socket. The token controls access.
    chmodSync(temporaryPath, this.#hasOwnFolder && companionFile ? WORLD_ACCESS_MODE : mode);
    if (companionFile) {
      writeFileSync(companionFile.path, companionFile.text, { mode });
      chmodSync(companionFile.path, mode); // Overrides the service's umask.
    }
    this.#inode = statSync(temporaryPath, { bigint: true }).ino;
    renameSync(temporaryPath, this.#path);
    this.#server = server;
  }

  #ownsSocketFile(): boolean {
    try {
      const { companionFile } = this.#options;
      return (
        statSync(this.#path, { bigint: true }).ino === this.#inode &&
        (companionFile === undefined || readFileSync(companionFile.path, 'utf8') === companionFile.text)
      );
    } catch {
      return false;
    }
  }

  #reopenIfLost(): void {
    if (this.#reopening !== null || this.#ownsSocketFile()) return;
    const oldServer = this.#server;
    this.#reopening = this.#open()
      .then(
        () => {
          oldServer.close();
          this.#lastError = '';
          this.#options.onLoss(new Error(`${this.#path} was lost and has been recreated`));
        },
        (error: Error) => {
          if (this.#lastError !== error.message) this.#options.onLoss(error);
          this.#lastError = error.message;
        },
      )
      .finally(() => {
        this.#reopening = null;
      });
  }
}

/**
 * When each process has its own user, the path is a link into a folder for this socket alone
 * (node/host/systemd/rights-table.ts).
 */
function resolveLink(path: string): string {
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink();
  return isLink ? join(dirname(path), readlinkSync(path)) : path;
}

/** Only a refused connection or a missing socket means dead. A server that is slow to accept is merely busy. */
function isLive(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', (error: NodeJS.ErrnoException) => {
      resolve(!['ECONNREFUSED', 'ENOENT', 'ENOTSOCK'].includes(error.code ?? ''));
    });
  });
}
