/**
 * How long a next hop may take for each step. Every reply has its own time, so a long list of recipients gets through
 * and a slow server is not mistaken for a broken one.
 *
 * RFC 5321 §4.5.3.2 gives the shortest times that a client should allow; they are the ones of the default setting,
 * `idleTimeoutMs` of five minutes, and grow and shrink with it.
 */
export interface CommandLimits {
  /** The greeting, and the reply to EHLO, STARTTLS, AUTH, MAIL and RCPT; the TLS handshake. */
  readonly replyMs: number;
  /** The reply to DATA. */
  readonly dataMs: number;
  /** Until the next hop has taken one more block of the mail. */
  readonly blockMs: number;
  /** The reply to the final dot: the next hop may check the whole mail first. */
  readonly endMs: number;
}

export function commandLimits(idleTimeoutMs: number): CommandLimits {
  return {
    replyMs: idleTimeoutMs, // 5 minutes
    dataMs: (idleTimeoutMs * 2) / 5, // 2 minutes
    blockMs: (idleTimeoutMs * 3) / 5, // 3 minutes
    endMs: idleTimeoutMs * 2, // 10 minutes
  };
}
