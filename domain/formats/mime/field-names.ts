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

export const isKnownName = (key: string): boolean =>
  NAMES.has(key) || /^(?:x|content|list|resent|arc|original|downgraded)-/.test(key);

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

export const standsOnce = (key: string): boolean => ONCE.has(key);
