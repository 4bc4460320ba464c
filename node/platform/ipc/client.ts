/**
 * The client for calls to another process of this gateway, over its Unix socket.
 *
 * Responses may arrive in any order. It connects on the first call and reconnects after a loss. A call in progress when
 * the connection breaks rejects with `IpcError('disconnected')` and is never resent.
 */

import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import type { ErrorSubcode } from './error-subcode.ts';
import { createFrameReader, encodeFrame } from './frame.ts';
import type { Call, Method, Request, Result } from './port.ts';
import { tokenFilePath } from './server.ts';
import { socketServerName } from './socket-server.ts';

/** An error returned by the other process. `code` is one of its documented codes. */
export class IpcError extends Error {
  readonly code: string;
  readonly subcode: ErrorSubcode | undefined;
  constructor(code: string, message: string, subcode?: ErrorSubcode) {
    super(message);
    this.name = 'IpcError';
    this.code = code;
    this.subcode = subcode;
  }
}

/** In `Streams`, a method's result is the type of one item. */
export interface IpcClient<Port, Streams = unknown> {
  /** Rejects with IpcError. Requests and results may contain Uint8Array and bigint. */
  readonly call: Call<Port>;
  /** Starts a stream. The next item is sent only after `onItem` has resolved for the previous one. */
  stream<Name extends Method<Streams>>(
    method: Name,
    request: Request<Streams[Name]>,
    onItem: (item: Result<Streams[Name]>) => Promise<void> | void,
  ): IpcStream;
  close(): void;
}

export interface IpcStream {
  /** Resolves when the server ends the stream or `stop` is called; rejects with IpcError when it breaks. */
  readonly done: Promise<void>;
  stop(): void;
}

/** A call's result, a stream's next item, or the error that ends either. */
interface ServerFrame {
  readonly id: number;
  readonly ok?: unknown;
  readonly item?: unknown;
  readonly error?: { code: string; message: string; subcode?: ErrorSubcode };
}

interface PendingCall {
  resolve(value: unknown): void;
  reject(error: Error): void;
  onItem?(value: unknown): Promise<void> | void;
}

/** The server has stopped or not started yet. Other errors, such as a missing permission, keep their details. */
const SERVER_DOWN_CODES: readonly string[] = ['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'EAGAIN'];

/** Shared by all clients of a thread. Otherwise Node.js allocates and frees a buffer of this size for each response. */
const readBuffer = Buffer.allocUnsafeSlow(64 * 1024);

/** `tokenFile` holds the server's access token (see server.ts), or is null if the server requires none. */
export function createIpcClient<Port, Streams = unknown>(
  socketPath: string,
  tokenFile: string | null = tokenFilePath(socketPath),
): IpcClient<Port, Streams> {
  const connection = new ClientConnection(socketPath, tokenFile);
  return {
    call: (method, request) =>
      new Promise((resolve, reject) => connection.send(method, request, { resolve, reject })),
    stream(method, request, onItem) {
      const { promise: done, resolve, reject } = Promise.withResolvers<void>();
      const id = connection.send(method, request, { resolve: () => resolve(), reject, onItem });
      return {
        done,
        stop() {
          connection.stopStream(id);
          resolve();
        },
      };
    },
    close: () => connection.disconnect(new IpcError('disconnected', 'closed here')),
  };
}

/** The socket to a server, opened on demand, and the calls that await its responses. */
class ClientConnection {
  readonly #socketPath: string;
  readonly #tokenFile: string | null;
  readonly #pending = new Map<number, PendingCall>();
  #socket: Socket | null = null;
  #nextId = 1;

  constructor(socketPath: string, tokenFile: string | null) {
    this.#socketPath = socketPath;
    this.#tokenFile = tokenFile;
  }

  /** Returns the ID of the call. */
  send(method: string, params: unknown, call: PendingCall): number {
    const id = this.#nextId++;
    try {
      const opened = this.#open();
      this.#pending.set(id, call);
      if (opened.writableCorked === 0) {
        opened.cork(); // Batch the calls of one tick into one write.
        process.nextTick(() => opened.uncork());
      }
      opened.write(encodeFrame({ id, method, params }));
    } catch (error) {
      this.#pending.delete(id);
      call.reject(this.#toDisconnection(error as Error));
    }
    return id;
  }

  /** Tells the server to end a stream, unless it has already ended. */
  stopStream(id: number): void {
    if (this.#pending.delete(id)) this.#socket?.write(encodeFrame({ id, stop: true }));
  }

  disconnect(error: Error): void {
    this.#socket?.uncork();
    this.#socket?.destroy();
    this.#socket = null;
    const waiting = [...this.#pending.values()];
    this.#pending.clear();
    for (const call of waiting) call.reject(error);
  }

  #open(): Socket {
    if (this.#socket) return this.#socket;
    const read = createFrameReader((frame) => this.#receive(frame as ServerFrame));
    const onRead = (count: number): boolean => {
      const chunk = Buffer.allocUnsafeSlow(count); // Not pooled: responses keep slices of it, and some are secrets.
      readBuffer.copy(chunk, 0, 0, count);
      readBuffer.fill(0, 0, count);
      try {
        read(chunk);
      } catch (error) {
        this.disconnect(new IpcError('disconnected', (error as Error).message));
      }
      return true;
    };
    const opened = connect({ path: this.#socketPath, onread: { buffer: readBuffer, callback: onRead } });
    this.#socket = opened;
    opened.on('error', (error) => {
      if (this.#socket === opened) this.disconnect(this.#toDisconnection(error));
    });
    opened.on('close', () => {
      if (this.#socket === opened) this.disconnect(this.#serverDownError());
    });
    if (this.#tokenFile !== null) opened.write(encodeFrame({ token: readFileSync(this.#tokenFile, 'utf8') }));
    return opened;
  }

  #receive(frame: ServerFrame): void {
    const call = this.#pending.get(frame.id);
    if (!call) return;
    if ('item' in frame) {
      Promise.resolve(call.onItem?.(frame.item)).then(
        () => this.#socket?.write(encodeFrame({ id: frame.id, more: true })),
        (error: Error) => {
          this.#pending.delete(frame.id);
          this.#socket?.write(encodeFrame({ id: frame.id, stop: true }));
          call.reject(error);
        },
      );
      return;
    }
    this.#pending.delete(frame.id);
    if (frame.error) call.reject(new IpcError(frame.error.code, frame.error.message, frame.error.subcode));
    else call.resolve(frame.ok);
  }

  #serverDownError(): IpcError {
    return new IpcError(
      'disconnected',
      `the ${socketServerName(this.#socketPath)} process is not responding`,
    );
  }

  #toDisconnection({ code = '', message }: NodeJS.ErrnoException): IpcError {
    return SERVER_DOWN_CODES.includes(code) ? this.#serverDownError() : new IpcError('disconnected', message);
  }
}

/** Opens a connection for each call, for a server that is rarely called and may not be running. */
export function connectPerCall<Port>(socketPath: string): Call<Port> {
  return async (method, request) => {
    const client = createIpcClient<Port>(socketPath);
    try {
      return await client.call(method, request);
    } finally {
      client.close();
    }
  };
}
