/** The subjects of replies and forwarded messages. As in mail clients, a prefix is never added twice. Pure. */
const REPLY_PREFIX = /^(re|aw|antw|réf?) ?:/i;
const FORWARD_PREFIX = /^(fwd?|wg|doorst|tr) ?:/i;

export const replySubject = (subject: string): string =>
  REPLY_PREFIX.test(subject) ? subject : `Re: ${subject}`;
export const forwardSubject = (subject: string): string =>
  FORWARD_PREFIX.test(subject) ? subject : `Fwd: ${subject}`;
