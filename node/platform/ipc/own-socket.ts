/**
 * A Unix socket that stays this process's own.
 *
 * A live socket is never taken: `SocketInUse`. A stale one is replaced. One that was lost (its file removed or put over)
 * is there again within POLL_MS, and connections under way go on. The socket is bound under a draft name and renamed,
 * because Node removes the name that it has bound when it closes, whoever's file that is by then.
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
const OPEN_MODE = 0o666;
const PATH_BYTES_MAX = 108; // sun_path, unix(7).

export class SocketInUse extends Error {}

export interface OwnSocket {
  /** Ends the connections, too. */
  close(): Promise<void>;
}

export interface SocketOwner {
  onConnection(socket: Socket): void;
  /** It was lost and is there again, or cannot be made again (told once). */
  onLoss(error: Error): void;
  /** Of the socket and the file beside it; absent: this user's alone. */
  readonly mode?: number | undefined;
  /** A file beside the socket that belongs to it. */
  readonly beside?: { readonly path: string; readonly text: string };
}

export async function ownSocket(named: string, owner: SocketOwner): Promise<OwnSocket> {
  const path = placeOf(named);
  if (Buffer.byteLength(path) > PATH_BYTES_MAX)
    throw new SettingsError(
      `The socket path ${path} is longer than ${PATH_BYTES_MAX} bytes. Use a data folder with a shorter path.`,
    );
  const sockets = new Set<Socket>();
  let server: Server;
  let inode: bigint;

  async function open(): Promise<void> {
    if (await isLive(path)) throw new SocketInUse(`${path} is served by another process`);
    const next = createServer((socket) => {
      sockets.add(socket);
      socket.on('close', () => sockets.delete(socket));
      owner.onConnection(socket);
    });
    // Shorter than any socket name, so it is within the limit, too.
    const draft = join(dirname(path), `.${randomBytes(2).toString('hex')}`);
    await new Promise<void>((resolve, reject) => {
      next.once('error', reject);
      next.listen(draft, resolve);
    });
    const { mode = FILE_MODE } = owner;
    // In a folder of its own, who may come in may look whether it is served; the token decides the rest.
    chmodSync(draft, path !== named && owner.beside ? OPEN_MODE : mode);
    if (owner.beside) {
      writeFileSync(owner.beside.path, owner.beside.text, { mode });
      chmodSync(owner.beside.path, mode); // Whatever the umask of the service is.
    }
    inode = statSync(draft, { bigint: true }).ino;
    renameSync(draft, path);
    server = next;
  }

  function isOurs(): boolean {
    try {
      const { beside } = owner;
      return (
        statSync(path, { bigint: true }).ino === inode &&
        (beside === undefined || readFileSync(beside.path, 'utf8') === beside.text)
      );
    } catch {
      return false;
    }
  }

  mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
  await open();
  let lastError = '';
  let mending: Promise<void> | null = null;
  const timer = setInterval(() => {
    if (mending !== null || isOurs()) return;
    const lost = server;
    mending = open()
      .then(
        () => {
          lost.close();
          lastError = '';
          owner.onLoss(new Error(`${path} was lost and is made anew`));
        },
        (error: Error) => {
          if (lastError !== error.message) owner.onLoss(error);
          lastError = error.message;
        },
      )
      .finally(() => {
        mending = null;
      });
  }, POLL_MS).unref();

  return {
    async close() {
      clearInterval(timer);
      await mending;
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      for (const socket of sockets) socket.destroy();
      if (isOurs()) rmSync(path, { force: true });
      await closed;
    },
  };
}

/** Where each process has a user of its own, a link leads to a folder for this socket alone (node/host/systemd/rights-table.ts). */
function placeOf(path: string): string {
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink();
  return isLink ? join(dirname(path), readlinkSync(path)) : path;
}

/** Whoever does not answer at once is busy, not dead: only a refusal, or no socket there at all, says that. */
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
