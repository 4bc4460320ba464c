/**
 * Lets the HTTP client use a TLS connection that is already open.
 *
 * Node.js fails a request with "socket hang up" if its socket has unread bytes, which it takes for a stray response. On
 * a new TLS connection, they are handshake records or session tickets. `createConnection` may return any duplex stream,
 * and this one exposes only application data.
 */
import type { Socket } from 'node:net';
import { Duplex, finished } from 'node:stream';
import { TLSSocket } from 'node:tls';

type Callback = (error?: Error | null) => void;

/** Also has the socket methods that request timeouts and keep-alive agents call. */
class SocketStream extends Duplex {
  readonly #socket: Socket;

  constructor(socket: Socket) {
    super({ allowHalfOpen: false });
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) socket.pause();
    });
    socket.on('timeout', () => this.emit('timeout'));
    finished(socket, { writable: false }, (error) => {
      if (error) {
        this.destroy(error.code === 'ERR_STREAM_PREMATURE_CLOSE' ? undefined : error);
      } else {
        this.push(null);
        this.read(0); // Emits 'end' even if the connection is idle.
      }
    });
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: Callback): void {
    // A failed handshake cancels the write, but only the socket's error names the cause.
    this.#socket.write(chunk, (error) => callback(error && (this.#socket.errored ?? error)));
  }

  /** The client is done with the connection, so this does not wait for the server to close its side. */
  override _final(callback: Callback): void {
    this.#socket.end(() => this.destroy());
    callback();
  }

  override _destroy(error: Error | null, callback: Callback): void {
    this.#socket.destroy();
    callback(error);
  }

  get timeout(): number | undefined {
    return this.#socket.timeout;
  }

  setTimeout(timeoutMs: number): this {
    this.#socket.setTimeout(timeoutMs);
    return this;
  }

  setKeepAlive(enable: boolean, initialDelayMs: number): this {
    this.#socket.setKeepAlive(enable, initialDelayMs);
    return this;
  }

  ref(): this {
    this.#socket.ref();
    return this;
  }

  unref(): this {
    this.#socket.unref();
    return this;
  }
}

/** The stream to return from `createConnection`. Destroying either it or the socket destroys both. */
export function httpClientStream(socket: Socket): Duplex {
  return socket instanceof TLSSocket && !socket.connecting ? new SocketStream(socket.setNoDelay()) : socket;
}
