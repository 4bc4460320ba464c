/** Why an SMTP session failed. */
export type SessionErrorKind =
  /** The connection broke, or the next hop closed it. */
  | 'closed'
  | 'timeout'
  /** A reply ended the session; see `reply`. */
  | 'reply'
  /** A reply may belong to another command, so no reply of this transaction can be trusted. */
  | 'protocol'
  /** The handshake failed, or TLS was required but unavailable. Never used for a timeout. */
  | 'tls';

export class SessionError extends Error {
  readonly kind: SessionErrorKind;
  /** The next hop's reply, with its lines joined by LF; null if there was none. */
  readonly reply: string | null;
  /** A TLS error code from OpenSSL, Node or this program; empty if there is none. */
  readonly code: string;
  constructor(kind: SessionErrorKind, text: string, reply: string | null = null, code = '') {
    super(text);
    this.kind = kind;
    this.reply = reply;
    this.code = code;
  }
}

export const unexpectedReply = (command: string, reply: string): SessionError =>
  new SessionError('protocol', `unexpected reply to ${command}: ${reply}`);

/** A CA certificate matching the TLSA records was just learned, so a new connection can be verified. */
export const ANCHOR_LEARNED = 'ANCHOR_LEARNED';

/** The handshake broke off after the post-quantum key share, so it may succeed without one. */
export const LARGE_HELLO_FAILED = 'LARGE_HELLO_FAILED';

/** The next hop is this gateway itself. */
export const LOOPS_BACK = 'LOOPS_BACK';
export const LOOP_TEXT =
  'the MX record names this gateway itself: the mail server of the domain is missing in the mailer table';
