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

export function createReplyReader(socket: Socket): ReplyReader {
  let closeError: SessionError | null = null;
  let cause = '';
  let partialLine = '';
  let lines: string[] = [];
  let chars = 0;
  let speaksSmtp = false;
  const replies: string[] = [];
  let waiter: Waiter | null = null;

  function settle(action: (waiting: Waiter) => void): void {
    const waiting = waiter;
    waiter = null;
    if (waiting === null) return;
    clearTimeout(waiting.timer);
    action(waiting);
  }

  function deliver(reply: string): void {
    if (waiter !== null) settle(({ resolve }) => resolve(reply));
    else {
      replies.push(reply);
      reader.onActivity?.();
    }
  }

  function onData(chunk: Buffer): void {
    const text = chunk.toString('latin1');
    chars += text.length;
    if (chars > REPLY_CHARS_MAX) {
      cause = 'the reply is too long';
      socket.destroy();
      return;
    }
    partialLine += text;
    if (!text.includes('\n')) return;
    const complete = partialLine.split(/\r?\n/);
    partialLine = complete.pop() ?? '';
    for (const line of complete) {
      if (line.trim() === '') continue;
      const code = /^\d{3}(?!\d)/.exec(line)?.[0];
      if (code === undefined) {
        // As in Postfix, a line without a code is ignored: counting it would shift all later replies by one command.
        if (speaksSmtp) continue;
        cause = `not an SMTP reply: ${decodeReplyText(line)}`;
        socket.destroy();
        return;
      }
      speaksSmtp = true;
      lines.push(line);
      if (/^\d{3}-/.test(line)) continue;
      // The last line decides, as in Postfix: a filter may turn `250-` into `550` half way.
      const reply = lines.filter((candidate) => candidate.startsWith(code)).join('\n');
      lines = [];
      chars = partialLine.length;
      deliver(decodeReplyText(reply));
    }
  }

  function onError(error: NodeJS.ErrnoException): void {
    cause ||= error.code ?? error.message;
  }

  function onClose(): void {
    // TLS 1.3 rejects a client only after the client has finished its handshake.
    const kind = cause.startsWith('ERR_SSL') ? 'tls' : 'closed';
    closeError ??= new SessionError(kind, `connection closed${cause === '' ? '' : `: ${cause}`}`);
    const error = closeError;
    settle(({ reject }) => reject(error));
    reader.onActivity?.();
  }

  socket.on('data', onData);
  socket.on('error', onError);
  socket.on('close', onClose);
  const reader: ReplyReader = {
    next(timeoutMs) {
      const early = replies.shift();
      if (early !== undefined) return Promise.resolve(early);
      if (closeError !== null || socket.destroyed) {
        return Promise.reject(closeError ?? new SessionError('closed', 'connection closed'));
      }
      return new Promise((resolve, reject) => {
        const timer = setTimeout(
          () => settle((waiting) => waiting.reject(new SessionError('timeout', 'no answer in time'))),
          timeoutMs,
        );
        waiter = { resolve, reject, timer };
      });
    },
    get hasUnsolicitedReply() {
      return replies.length > 0;
    },
    onActivity: null,
    detach() {
      socket.off('data', onData);
      socket.off('close', onClose);
      replies.length = 0;
      reader.onActivity = null;
    },
  };
  return reader;
}

/** RFC 5321 specifies no charset for replies. UTF-8 is usual, and Latin-1 preserves any other bytes. */
function decodeReplyText(octets: string): string {
  const bytes = Buffer.from(octets, 'latin1');
  return isUtf8(bytes) ? bytes.toString('utf8') : octets;
}
