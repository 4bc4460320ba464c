/**
 * Chromium's DevTools protocol over a pair of pipes, as NUL-terminated JSON messages.
 *
 * A call rejects if the browser returns an error or has exited.
 */
import type { Readable, Writable } from 'node:stream';

/** The PDF is read in chunks, so no message needs to be larger. */
const MESSAGE_BYTES_MAX = 8 * 1024 * 1024;

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly params?: unknown;
  readonly result?: unknown;
  readonly error?: { readonly message: string };
}

export type EventListener = (params: never) => void;

export class DevTools {
  readonly #out: Writable;
  readonly #calls = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>();
  readonly #listeners = new Map<string, EventListener>();
  #chunks: Buffer[] = [];
  #sizeBytes = 0;
  #nextId = 1;
  #closeError: Error | null = null;
  /** The page's session, once attached. */
  sessionId: string | null = null;

  constructor(out: Writable, input: Readable) {
    this.#out = out;
    out.on('error', (error) => this.end(error));
    input.on('error', (error) => this.end(error));
    input.on('close', () => this.end(new Error('the browser exited')));
    input.on('data', (chunk: Buffer) => this.#receive(chunk));
  }

  call<T>(method: string, params: object = {}): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#closeError) return reject(this.#closeError);
      const id = this.#nextId++;
      this.#calls.set(id, { resolve: resolve as (value: unknown) => void, reject });
      const session = this.sessionId === null ? {} : { sessionId: this.sessionId };
      this.#out.write(`${JSON.stringify({ id, method, params, ...session })}\0`);
    });
  }

  /** Each event has at most one listener. */
  on(event: string, listener: EventListener): void {
    this.#listeners.set(event, listener);
  }

  end(error: Error): void {
    if (this.#closeError) return;
    this.#closeError = error;
    for (const { reject } of this.#calls.values()) reject(error);
    this.#calls.clear();
  }

  #receive(chunk: Buffer): void {
    let rest = chunk;
    for (let terminator = rest.indexOf(0); terminator >= 0; terminator = rest.indexOf(0)) {
      const text = Buffer.concat([...this.#chunks, rest.subarray(0, terminator)]).toString('utf8');
      this.#chunks = [];
      this.#sizeBytes = 0;
      rest = rest.subarray(terminator + 1);
      this.#dispatch(text);
    }
    if (rest.length > 0) this.#chunks.push(rest);
    this.#sizeBytes += rest.length;
    if (this.#sizeBytes > MESSAGE_BYTES_MAX) this.end(new Error('DevTools message too large'));
  }

  #dispatch(text: string): void {
    let message: Message;
    try {
      message = JSON.parse(text) as Message;
    } catch {
      this.end(new Error('invalid DevTools message'));
      return;
    }
    if (message.id === undefined) {
      this.#listeners.get(message.method ?? '')?.(message.params as never);
      return;
    }
    const pendingCall = this.#calls.get(message.id);
    this.#calls.delete(message.id);
    if (message.error) pendingCall?.reject(new Error(message.error.message));
    else pendingCall?.resolve(message.result);
  }
}
