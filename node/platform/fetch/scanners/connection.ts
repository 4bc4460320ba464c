/** A connection to a scanner, which may respond before it has read the whole request. */
import { connect, type Socket } from 'node:net';
import { type Scanner, scannerAddress } from '#node/platform/config/scan-settings.ts';

const LINE_BYTES_MAX = 16 * 1024;

export type TlsConnector = (host: string, port: number) => Socket;

export function connectToScanner(scanner: Scanner, connectTls: TlsConnector): Socket {
  const address = scannerAddress(scanner);
  if (address === null) throw new Error('invalid address');
  const socket =
    'isTls' in address && address.isTls ? connectTls(address.host, address.port) : connect(address);
  socket.setNoDelay();
  socket.setTimeout(scanner.timeoutMs, () =>
    socket.destroy(new Error(`no response for ${scanner.timeoutMs / 1000} s`)),
  );
  return socket.on('error', () => {}); // The reader reports the error.
}

/** Resolves once everything is written or the connection has failed, which the reader then reports. */
export async function send(socket: Socket, chunks: AsyncIterable<Uint8Array | string>): Promise<void> {
  try {
    for await (const chunk of chunks) {
      const writeError = await new Promise((resolve) => socket.write(chunk, resolve));
      if (writeError) return;
    }
  } catch (error) {
    socket.destroy(error as Error);
  }
}

/** Its methods throw if the connection ends first. */
export class ResponseReader {
  readonly #chunks: AsyncIterator<Buffer>;
  #buffered: Buffer = Buffer.alloc(0);

  constructor(socket: Socket) {
    this.#chunks = socket[Symbol.asyncIterator]();
  }

  async readLine(end = '\r\n'): Promise<string> {
    while (!this.#buffered.includes(end)) {
      if (this.#buffered.length > LINE_BYTES_MAX) throw new Error('the response is too long');
      await this.#fill();
    }
    return this.#take(this.#buffered.indexOf(end) + end.length)
      .toString('latin1')
      .slice(0, -end.length);
  }

  async *readBytes(count: number): AsyncIterable<Buffer> {
    for (let remaining = count; remaining > 0;) {
      if (this.#buffered.length === 0) await this.#fill();
      const chunk = this.#take(remaining);
      remaining -= chunk.length;
      yield chunk;
    }
  }

  #take(countMax: number): Buffer {
    const chunk = this.#buffered.subarray(0, countMax);
    this.#buffered = this.#buffered.subarray(chunk.length);
    return chunk;
  }

  async #fill(): Promise<void> {
    const next = await this.#chunks.next();
    if (next.done) throw new Error('the connection was closed without a result');
    this.#buffered = Buffer.concat([this.#buffered, next.value]);
  }
}
