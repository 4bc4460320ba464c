/**
 * Reads a next hop's replies one at a time, each with its own timeout (RFC 5321 §4.2, §4.5.3.2).
 *
 * The timeout covers the whole reply, so trickling data does not extend it. Early replies are buffered: they belong to
 * a pipelined command (RFC 2920) or announce the end of the session.
 */
import { isUtf8 } from 'node:buffer';
import type { Socket } from 'node:net';
import { SessionError } from './session-error.ts';

const REPLY_CHARS_MAX = 256 * 1024; // Real replies have a few hundred characters. This only stops an endless one.

export interface ReplyReader {
  /** The next reply, with its lines joined by LF. Rejects with a `closed` or `timeout` SessionError. */
  next(timeoutMs: number): Promise<string>;
  /** A reply has arrived that nobody was waiting for. */
  readonly hasUnsolicitedReply: boolean;
  /** Called when such a reply arrives or the connection ends. */
  onActivity: (() => void) | null;
  /** Stops reading and discards the buffer. Plaintext must not be used after STARTTLS (RFC 3207 §4.2). */
  detach(): void;
}

interface Waiter {
  readonly resolve: (reply: string) => void;
  readonly reject: (error: Error) => void;
  readonly timer: NodeJS.Timeout;
}

export const createReplyReader = (socket: Socket): ReplyReader => new SocketReplyReader(socket);

class SocketReplyReader implements ReplyReader {
  onActivity: (() => void) | null = null;
  readonly #socket: Socket;
  #closeError: SessionError | null = null;
  #cause = '';
  #partialLine = '';
  #lines: string[] = [];
  #chars = 0;
  #speaksSmtp = false;
  readonly #replies: string[] = [];
  #waiter: Waiter | null = null;

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', this.#onData);
    socket.on('error', (error) => this.#onError(error));
    socket.on('close', this.#onClose);
  }

  #settle(action: (waiting: Waiter) => void): void {
    const waiting = this.#waiter;
    this.#waiter = null;
    if (waiting === null) return;
    clearTimeout(waiting.timer);
    action(waiting);
  }

  #deliver(reply: string): void {
    if (this.#waiter !== null) this.#settle(({ resolve }) => resolve(reply));
    else {
      this.#replies.push(reply);
      this.onActivity?.();
    }
  }

  readonly #onData = (chunk: Buffer): void => {
    const text = chunk.toString('latin1');
    this.#chars += text.length;
    if (this.#chars > REPLY_CHARS_MAX) {
      this.#abort('the reply is too long');
      return;
    }
    this.#partialLine += text;
    if (!text.includes('\n')) return;
    const complete = this.#partialLine.split(/\r?\n/);
    this.#partialLine = complete.pop() ?? '';
    for (const line of complete) {
      if (line.trim() === '') continue;
      const code = /^\d{3}(?!\d)/.exec(line)?.[0];
      if (code === undefined) {
        // As in Postfix, a line without a code is ignored: counting it would shift all later replies by one command.
        if (this.#speaksSmtp) continue;
        this.#abort(`not an SMTP reply: ${decodeReplyText(line)}`);
        return;
      }
      this.#addLine(line, code);
    }
  };

  #addLine(line: string, code: string): void {
    this.#speaksSmtp = true;
    this.#lines.push(line);
    if (/^\d{3}-/.test(line)) return;
    // The last line decides, as in Postfix: a filter may turn `250-` into `550` half way.
    const reply = this.#lines.filter((candidate) => candidate.startsWith(code)).join('\n');
    this.#lines = [];
    this.#chars = this.#partialLine.length;
    this.#deliver(decodeReplyText(reply));
  }

  #abort(cause: string): void {
    this.#cause = cause;
    this.#socket.destroy();
  }

  #onError(error: NodeJS.ErrnoException): void {
    this.#cause ||= error.code ?? error.message;
  }

  readonly #onClose = (): void => {
    // TLS 1.3 rejects a client only after the client has finished its handshake.
    const kind = this.#cause.startsWith('ERR_SSL') ? 'tls' : 'closed';
    this.#closeError ??= new SessionError(
      kind,
      `connection closed${this.#cause === '' ? '' : `: ${this.#cause}`}`,
    );
    const error = this.#closeError;
    this.#settle(({ reject }) => reject(error));
    this.onActivity?.();
  };

  next(timeoutMs: number): Promise<string> {
    const early = this.#replies.shift();
    if (early !== undefined) return Promise.resolve(early);
    if (this.#closeError !== null || this.#socket.destroyed) {
      return Promise.reject(this.#closeError ?? new SessionError('closed', 'connection closed'));
    }
    return new Promise((resolve, reject) => {
      const timer = setTimeout(
        () => this.#settle((waiting) => waiting.reject(new SessionError('timeout', 'no answer in time'))),
        timeoutMs,
      );
      this.#waiter = { resolve, reject, timer };
    });
  }

  get hasUnsolicitedReply(): boolean {
    return this.#replies.length > 0;
  }

  detach(): void {
    this.#socket.off('data', this.#onData);
    this.#socket.off('close', this.#onClose);
    this.#replies.length = 0;
    this.onActivity = null;
  }
}

/** RFC 5321 specifies no charset for replies. UTF-8 is usual, and Latin-1 preserves any other bytes. */
function decodeReplyText(octets: string): string {
  const bytes = Buffer.from(octets, 'latin1');
  return isUtf8(bytes) ? bytes.toString('utf8') : octets;
}
