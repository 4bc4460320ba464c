/** Why an SMTP session went no further. */
export type SessionErrorKind =
  /** The connection broke, or the next hop closed it. */
  | 'closed'
  /** No answer within the time of the step. */
  | 'timeout'
  /** The next hop said something that ends the session; see `reply`. */
  | 'reply'
  /** The handshake failed, or TLS was demanded and not given. Never a matter of time. */
  | 'tls';

export class SessionError extends Error {
  readonly kind: SessionErrorKind;
  /** What the next hop said, lines joined by LF; null when it said nothing. */
  readonly reply: string | null;
  /** Of TLS: as OpenSSL and Node name it, or ours. Empty: none. */
  readonly code: string;
  constructor(kind: SessionErrorKind, text: string, reply: string | null = null, code = '') {
    super(text);
    this.kind = kind;
    this.reply = reply;
    this.code = code;
  }
}

/** Begins the text of a failed handshake; the queue keeps that text until the next attempt. */
export const HANDSHAKE_FAILED = 'TLS failed';

/** An authority that TLSA records name is known now: another connection will be judged by it. */
export const ANCHOR_LEARNED = 'ANCHOR_LEARNED';

/** The next hop is this gateway itself. */
export const LOOPS_BACK = 'LOOPS_BACK';
export const LOOP_TEXT =
  'the MX record names this gateway itself: the mail server of the domain is missing in the mailer table';
