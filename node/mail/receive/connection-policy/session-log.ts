/**
 * Optional logging of an SMTP session: a summary, or every command and reply.
 *
 * Passwords are never logged. Any command that could contain one is replaced with a placeholder.
 */
import type { Log } from '#node/platform/runtime/log.ts';

const LOGGABLE_COMMAND =
  /^(?:HELO|EHLO|MAIL|RCPT|DATA|BDAT|RSET|NOOP|QUIT|VRFY|ETRN|STARTTLS|XCLIENT)(?: |$)|^AUTH [\w-]+(?= |$)/i;
const CHARS_MAX = 500;

export class SessionLog {
  readonly #log: Log;
  readonly #session: string;
  readonly #logsCommands: boolean;
  readonly #startedMs = performance.now();
  #accepted = 0;
  #rejected = 0;

  constructor(log: Log, session: string, kind: 'sessions' | 'commands') {
    this.#log = log;
    this.#session = session;
    this.#logsCommands = kind === 'commands';
  }

  command(line: Buffer): void {
    if (!this.#logsCommands) return;
    const command = redactCommand(line.toString('utf8').slice(0, CHARS_MAX));
    this.#log.info({ session: this.#session, command }, 'smtp');
  }

  reply(code: number, text: string): void {
    if (code >= 400) this.#rejected += 1;
    if (this.#logsCommands) this.#log.info({ session: this.#session, reply: `${code} ${text}` }, 'smtp');
  }

  countAccepted(): void {
    this.#accepted += 1;
  }

  logSummary(facts: {
    readonly peerAddress: string;
    readonly listener: string;
    readonly helo: string;
  }): void {
    const { peerAddress: peer, listener, helo } = facts;
    const seconds = Math.round((performance.now() - this.#startedMs) / 1000);
    const fields = { peer, listener, helo, mails: this.#accepted, refused: this.#rejected, seconds };
    this.#log.info({ session: this.#session, ...fields }, 'session ended');
  }
}

/** Of AUTH, only the mechanism is shown. An unknown command may be a password that was sent out of turn. */
function redactCommand(text: string): string {
  const known = LOGGABLE_COMMAND.exec(text)?.[0];
  if (!known) return '(not shown)';
  return /^AUTH/i.test(known) ? known : text;
}
