/**
 * Serves calls from the other processes of this gateway on a Unix socket.
 *
 * The first frame of a connection must carry the token in `<socket>.token`, which is regenerated at each start. A
 * process that cannot read that file, because of its user or its sandbox, cannot call.
 *
 * An exception with a string `code` is passed to the caller. Any other is reported to `onError`, and the caller sees
 * only `internal`.
 */

import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { Socket } from 'node:net';
import { errorSubcode } from './error-subcode.ts';
import { createFrameReader, encodeFrame, FRAME_BYTES_MAX } from './frame.ts';
import { findHandler, type Handlers, type Request, type Result } from './port.ts';
import { listenOnUnixSocket } from './unix-listener.ts';

const TOKEN_FRAME_BYTES_MAX = 1024; // Limits the memory that an unauthenticated client can use.

/** Produces a stream. `push` resolves when the client asks for more, and rejects when it has gone. */
type StreamHandler<Params, Item> = (
  request: Params,
  push: (item: Item) => Promise<void>,
  signal: AbortSignal,
) => Promise<void>;

type StreamHandlers<Streams> = {
  readonly [Name in keyof Streams]: StreamHandler<Request<Streams[Name]>, Result<Streams[Name]>>;
};

export interface IpcServer {
  readonly socketPath: string;
  close(): Promise<void>;
}

export function tokenFilePath(socketPath: string): string {
  return `${socketPath}.token`;
}

export type ErrorListener = (error: unknown, method: string) => void;

export interface IpcService<Port, Streams = unknown> {
  /** To refuse a call, throw an error with a documented `code`. */
  readonly calls: Handlers<Port>;
  readonly streams?: StreamHandlers<Streams>;
  /** The mode of the socket and the token. By default, only this user has access. */
  readonly mode?: number;
  /** Any process that can open the socket may call, but only with small requests. */
  readonly withoutToken?: true;
  readonly onError: ErrorListener;
}

/** Rejects with `SocketInUseError` if another process is listening there (unix-listener.ts). */
export async function startIpcServer<Port = never, Streams = unknown>(
  socketPath: string,
  service: IpcService<NoInfer<Port>, NoInfer<Streams>>,
): Promise<IpcServer> {
  const token = randomBytes(32).toString('base64url');
  const { close } = await listenOnUnixSocket(socketPath, {
    onConnection: (socket) => serveConnection(socket, Buffer.from(token), service),
    onLoss: (error) => service.onError(error, 'socket'),
    mode: service.mode,
    companionFile: service.withoutToken ? undefined : { path: tokenFilePath(socketPath), text: token },
  });
  return { socketPath, close };
}

function serveConnection<Port, Streams>(
  socket: Socket,
  token: Buffer,
  service: IpcService<Port, Streams>,
): void {
  let isAuthenticated = false;
  const streams = new Map<number, { more: () => void; controller: AbortController }>();
  socket.on('error', () => {}); // `close` follows and aborts any streams.
  socket.on('close', () => {
    for (const stream of streams.values()) stream.controller.abort();
  });
  const send = (message: unknown): void => {
    if (!socket.destroyed) socket.write(encodeFrame(message));
  };
  const receive = (raw: unknown): void => {
    const frame = raw as {
      token?: string;
      id: number;
      method?: string;
      params?: unknown;
      more?: true;
      stop?: true;
    };
    if (!isAuthenticated && !service.withoutToken) {
      const received = Buffer.from(typeof frame.token === 'string' ? frame.token : '');
      if (received.length !== token.length || !timingSafeEqual(received, token)) {
        socket.destroy();
        return;
      }
      isAuthenticated = true;
    } else if (frame.more) streams.get(frame.id)?.more();
    else if (frame.stop) streams.get(frame.id)?.controller.abort();
    else void respond(frame.id, String(frame.method), frame.params);
  };
  const read = createFrameReader(receive, () => (isAuthenticated ? FRAME_BYTES_MAX : TOKEN_FRAME_BYTES_MAX));

  async function respond(id: number, method: string, params: unknown): Promise<void> {
    try {
      const call = findHandler(service.calls, method);
      if (call) {
        send({ id, ok: (await call(params)) ?? null });
        return;
      }
      const streamMethod = findHandler<StreamHandler<unknown, unknown>>(service.streams ?? {}, method);
      if (!streamMethod) throw Object.assign(new Error(`no method ${method}`), { code: 'no-such-method' });
      await serveStream(id, (push, signal) => streamMethod(params, push, signal));
      send({ id, ok: null });
    } catch (error) {
      const code = (error as { code?: unknown }).code;
      if (typeof code === 'string' && !code.startsWith('ERR_')) {
        send({ id, error: { code, message: (error as Error).message, subcode: errorSubcode(error) } });
      } else {
        service.onError(error, method);
        send({ id, error: { code: 'internal', message: 'internal error' } });
      }
    }
  }

  async function serveStream(
    id: number,
    run: (push: (item: unknown) => Promise<void>, signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const controller = new AbortController();
    const entry = { more: () => {}, controller };
    streams.set(id, entry);
    const push = (item: unknown): Promise<void> =>
      new Promise((resolve, reject) => {
        const onAbort = (): void => reject(Object.assign(new Error('stream stopped'), { code: 'stopped' }));
        if (controller.signal.aborted) return onAbort();
        controller.signal.addEventListener('abort', onAbort, { once: true });
        entry.more = () => {
          controller.signal.removeEventListener('abort', onAbort);
          resolve();
        };
        send({ id, item });
      });
    try {
      await run(push, controller.signal);
    } catch (error) {
      if (!controller.signal.aborted) throw error;
    } finally {
      streams.delete(id);
    }
  }

  socket.on('data', (chunk) => {
    try {
      read(chunk);
    } catch (error) {
      service.onError(error, 'frame');
      socket.destroy();
    }
  });
}
