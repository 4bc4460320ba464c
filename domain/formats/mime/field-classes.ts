/**
 * Kinds of header fields by name (lower case): structure, traces of transport, what a person sees.
 */

/**
 * Names of header fields that mail programs write (lower case), to tell a field from a line of text with a colon.
 *
 * Asked only where a header has no empty line behind it. `Status`, `Path`, `Language` and the like are registered too,
 * but stand in the texts of scripts more often than in a header, so they are not here.
 */
const NAMES = new Set(
  (
    'apparently-to archived-at authentication-results auto-submitted autocrypt autoforwarded autosubmitted bcc cc ' +
    'comments date deferred-delivery delivered-to delivery-date disposition-notification-options ' +
    'disposition-notification-to dkim-signature domainkey-signature envelope-to errors-to expiry-date face feedback-id ' +
    'followup-to from hp-outer importance in-reply-to keywords mail-followup-to mail-reply-to mailing-list ' +
    'message-context message-id mime-version newsgroups openpgp organisation organization precedence priority received ' +
    'received-spf references reply-by reply-to require-recipient-valid-since return-path return-receipt-to sender ' +
    'sensitivity subject supersedes thread-index thread-topic tls-required to user-agent'
  ).split(' '),
);

/** RFC 5322 §3.6: at most once in a header. */
const ONCE = new Set([
  'date',
  'from',
  'sender',
  'reply-to',
  'to',
  'cc',
  'message-id',
  'in-reply-to',
  'references',
  'subject',
]);

/** RFC 9788 §1.1.1: structural fields belong to a part, never to the protected copy of the header. */
export const isStructural = (key: string): boolean => key === 'mime-version' || key.startsWith('content-');

const TRACES = new Set([
  'received',
  'return-path',
  'delivered-to',
  'x-original-to',
  'dkim-signature',
  'domainkey-signature',
  'authentication-results',
  'received-spf',
  'x-received',
]);

/** Written by servers on the way; never copied into a protected part and never taken from one. */
export function isTrace(key: string): boolean {
  return TRACES.has(key) || /^(?:arc-|resent-|x-sealgate-)/.test(key);
}

const STRIPPED = new Set([
  'user-agent',
  'x-mailer',
  'x-enigmail',
  'x-originating-ip',
  'mime-version',
  'received',
]);

/** What ready-made filters of mail servers take out, in the headers of parts, too: a signature over it would break. */
export const isStrippedInTransit = (key: string): boolean => STRIPPED.has(key);

/** Bcc is not the business of any recipient; HP-Outer is the protection's own (RFC 9788 §2.2). */
export const isNeverProtected = (key: string): boolean =>
  isStructural(key) || isTrace(key) || key === 'bcc' || key === 'hp-outer';

const SHOWN = new Set([
  'from',
  'sender',
  'reply-to',
  'to',
  'cc',
  'date',
  'subject',
  'message-id',
  'in-reply-to',
  'references',
  'comments',
  'keywords',
  'followup-to',
  'mail-followup-to',
  'mail-reply-to',
  'disposition-notification-to',
  'importance',
  'priority',
  'sensitivity',
  'thread-topic',
  'thread-index',
  'autocrypt',
]);

/** RFC 9788 §1.1.2: what a mail program shows or acts upon. Of a protected mail only the protected ones count. */
export const isShown = (key: string): boolean => SHOWN.has(key);

export const isKnownName = (key: string): boolean =>
  NAMES.has(key) || /^(?:x|content|list|resent|arc|original|downgraded)-/.test(key);

export const isSingleton = (key: string): boolean => ONCE.has(key);
