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
  let socket: Socket | null = null;
  let nextId = 1;
  const pending = new Map<number, PendingCall>();

  const serverDownError = (): IpcError =>
    new IpcError('disconnected', `the ${socketServerName(socketPath)} process is not responding`);
  const toDisconnection = ({ code = '', message }: NodeJS.ErrnoException): IpcError =>
    SERVER_DOWN_CODES.includes(code) ? serverDownError() : new IpcError('disconnected', message);

  function disconnect(error: Error): void {
    socket?.uncork();
    socket?.destroy();
    socket = null;
    const waiting = [...pending.values()];
    pending.clear();
    for (const call of waiting) call.reject(error);
  }

  function receive(message: unknown): void {
    const frame = message as {
      id: number;
      ok?: unknown;
      item?: unknown;
      error?: { code: string; message: string; subcode?: ErrorSubcode };
    };
    const call = pending.get(frame.id);
    if (!call) return;
    if ('item' in frame) {
      Promise.resolve(call.onItem?.(frame.item)).then(
        () => socket?.write(encodeFrame({ id: frame.id, more: true })),
        (error: Error) => {
          pending.delete(frame.id);
          socket?.write(encodeFrame({ id: frame.id, stop: true }));
          call.reject(error);
        },
      );
      return;
    }
    pending.delete(frame.id);
    if (frame.error) call.reject(new IpcError(frame.error.code, frame.error.message, frame.error.subcode));
    else call.resolve(frame.ok);
  }

  function open(): Socket {
    if (socket) return socket;
    const read = createFrameReader(receive);
    const onRead = (count: number): boolean => {
      const chunk = Buffer.allocUnsafeSlow(count); // Not pooled: responses keep slices of it, and some are secrets.
      readBuffer.copy(chunk, 0, 0, count);
      readBuffer.fill(0, 0, count);
      try {
        read(chunk);
      } catch (error) {
        disconnect(new IpcError('disconnected', (error as Error).message));
      }
      return true;
    };
    const connection = connect({ path: socketPath, onread: { buffer: readBuffer, callback: onRead } });
    socket = connection;
    connection.on('error', (error) => {
      if (socket === connection) disconnect(toDisconnection(error));
    });
    connection.on('close', () => {
      if (socket === connection) disconnect(serverDownError());
    });
    if (tokenFile !== null) connection.write(encodeFrame({ token: readFileSync(tokenFile, 'utf8') }));
    return connection;
  }

  function send(method: string, params: unknown, entry: PendingCall): number {
    const id = nextId++;
    try {
      const connection = open();
      pending.set(id, entry);
      if (connection.writableCorked === 0) {
        connection.cork(); // Batch the calls of one tick into one write.
        process.nextTick(() => connection.uncork());
      }
      connection.write(encodeFrame({ id, method, params }));
    } catch (error) {
      pending.delete(id);
      entry.reject(toDisconnection(error as Error));
    }
    return id;
  }

  return {
    call: (method, request) => new Promise((resolve, reject) => send(method, request, { resolve, reject })),
    stream(method, request, onItem) {
      const { promise: done, resolve, reject } = Promise.withResolvers<void>();
      const id = send(method, request, { resolve: () => resolve(), reject, onItem });
      return {
        done,
        stop() {
          if (pending.delete(id)) socket?.write(encodeFrame({ id, stop: true }));
          resolve();
        },
      };
    },
    close: () => disconnect(new IpcError('disconnected', 'closed here')),
  };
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
