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

/** Waits until the event loop has read whatever the kernel has received by now. */
function afterNextPoll(callback: () => void): void {
  setImmediate(() => setImmediate(callback));
}

/** Also has the socket methods that request timeouts and keep-alive agents call. */
class SocketStream extends Duplex {
  readonly #socket: Socket;
  #isIdle = false;

  constructor(socket: Socket) {
    super({ allowHalfOpen: false });
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => {
      // A stray response must not be taken for the answer to the next request (RFC 9112 §9.2).
      if (this.#isIdle) this.destroy();
      else if (!this.push(chunk)) socket.pause();
    });
    socket.on('error', (error) => this.destroy(error)); // A TLS alert does not set `errored`.
    socket.on('timeout', () => this.emit('timeout'));
    finished(socket, { writable: false }, (error) => {
      if (error || socket.errored) {
        this.destroy(socket.errored ?? undefined);
      } else {
        this.push(null);
        this.read(0); // Emits 'end' even if the connection is idle.
      }
    });
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _writev(writes: { chunk: Buffer }[], callback: Callback): void {
    if (this.#isIdle) {
      afterNextPoll(() => {
        this.#isIdle = false;
        if (this.destroyed) callback();
        else this._writev(writes, callback);
      });
      return;
    }
    // A failed handshake cancels the write, but only the socket's error names the cause.
    const onWritten: Callback = (error) => callback(error && (this.#socket.errored ?? error));
    this.#socket.cork();
    for (const write of writes)
      this.#socket.write(write.chunk, write === writes.at(-1) ? onWritten : undefined);
    this.#socket.uncork();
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

  /** An agent calls this when it keeps the connection for reuse. */
  unref(): this {
    this.#isIdle = true;
    this.#socket.unref();
    return this;
  }
}

/** The stream to return from `createConnection`. Destroying either it or the socket destroys both. */
export function httpClientStream(socket: Socket): Duplex {
  return socket instanceof TLSSocket && !socket.connecting ? new SocketStream(socket.setNoDelay()) : socket;
}
