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
    onConnection: (socket) => new ServerConnection(socket, Buffer.from(token), service).serve(),
    onLoss: (error) => service.onError(error, 'socket'),
    mode: service.mode,
    companionFile: service.withoutToken ? undefined : { path: tokenFilePath(socketPath), text: token },
  });
  return { socketPath, close };
}

/** The token, a call, or a request to continue or stop a stream. */
interface ClientFrame {
  readonly token?: string;
  readonly id: number;
  readonly method?: string;
  readonly params?: unknown;
  readonly more?: true;
  readonly stop?: true;
}

interface OpenStream {
  /** Resolves the pending `push`. */
  more(): void;
  readonly controller: AbortController;
}

class ServerConnection<Port, Streams> {
  readonly #socket: Socket;
  readonly #token: Buffer;
  readonly #service: IpcService<Port, Streams>;
  readonly #streams = new Map<number, OpenStream>();
  #isAuthenticated = false;

  constructor(socket: Socket, token: Buffer, service: IpcService<Port, Streams>) {
    this.#socket = socket;
    this.#token = token;
    this.#service = service;
  }

  serve(): void {
    const read = createFrameReader(
      (frame) => this.#receive(frame as ClientFrame),
      () => (this.#isAuthenticated ? FRAME_BYTES_MAX : TOKEN_FRAME_BYTES_MAX),
    );
    this.#socket.on('error', () => {}); // `close` follows and aborts any streams.
    this.#socket.on('close', () => {
      for (const stream of this.#streams.values()) stream.controller.abort();
    });
    this.#socket.on('data', (chunk) => {
      try {
        read(chunk);
      } catch (error) {
        this.#service.onError(error, 'frame');
        this.#socket.destroy();
      }
    });
  }

  #receive(frame: ClientFrame): void {
    if (!this.#isAuthenticated && !this.#service.withoutToken) this.#authenticate(frame);
    else if (frame.more) this.#streams.get(frame.id)?.more();
    else if (frame.stop) this.#streams.get(frame.id)?.controller.abort();
    else void this.#respond(frame.id, String(frame.method), frame.params);
  }

  #authenticate(frame: ClientFrame): void {
    const received = Buffer.from(typeof frame.token === 'string' ? frame.token : '');
    if (received.length === this.#token.length && timingSafeEqual(received, this.#token))
      this.#isAuthenticated = true;
    else this.#socket.destroy();
  }

  async #respond(id: number, method: string, params: unknown): Promise<void> {
    try {
      const call = findHandler(this.#service.calls, method);
      if (call) {
        this.#send({ id, ok: (await call(params)) ?? null });
        return;
      }
      const streamMethod = findHandler<StreamHandler<unknown, unknown>>(this.#service.streams ?? {}, method);
      if (!streamMethod) throw Object.assign(new Error(`no method ${method}`), { code: 'no-such-method' });
      await this.#serveStream(id, (push, signal) => streamMethod(params, push, signal));
      this.#send({ id, ok: null });
    } catch (error) {
      const code = (error as { code?: unknown }).code;
      if (typeof code === 'string' && !code.startsWith('ERR_')) {
        this.#send({ id, error: { code, message: (error as Error).message, subcode: errorSubcode(error) } });
      } else {
        this.#service.onError(error, method);
        this.#send({ id, error: { code: 'internal', message: 'internal error' } });
      }
    }
  }

  async #serveStream(
    id: number,
    run: (push: (item: unknown) => Promise<void>, signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const controller = new AbortController();
    const stream: OpenStream = { more: () => {}, controller };
    this.#streams.set(id, stream);
    const push = (item: unknown): Promise<void> =>
      new Promise((resolve, reject) => {
        const onAbort = (): void => reject(Object.assign(new Error('stream stopped'), { code: 'stopped' }));
        if (controller.signal.aborted) return onAbort();
        controller.signal.addEventListener('abort', onAbort, { once: true });
        stream.more = () => {
          controller.signal.removeEventListener('abort', onAbort);
          resolve();
        };
        this.#send({ id, item });
      });
    try {
      await run(push, controller.signal);
    } catch (error) {
      if (!controller.signal.aborted) throw error;
    } finally {
      this.#streams.delete(id);
    }
  }

  #send(message: unknown): void {
    if (!this.#socket.destroyed) this.#socket.write(encodeFrame(message));
  }
}
