/**
 * Who of ours a mail from inside is by: whose signature it gets, whose keys, whose PDF passwords. Pure.
 *
 * Its readers see From, so that a signature has to be of that address (RFC 8550 §3). MAIL FROM is where reports go: an
 * invoice program has an address of its own there for each mail, a reply by a program has none.
 *
 * Not all that comes from inside was written inside: mailboxes redirect, lists distribute, and From is whatever its
 * writer liked. So a From address of ours counts only for a mail that never was outside, and only for who may use it:
 * its owner, a program (an address that is no person's), or somebody who says so by a Sender field (RFC 5322 §3.6.2).
 * The own mail server decides who may send for whom. Calendar messages are the exception: any attendee can forward a meeting,
 * with added text, under its organiser's From address.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import { type Reason, reason } from '#domain/policy/reasons.ts';

/** RFC 5321 §4.4: a comment may stand before the date. */
export const FROM_OUTSIDE = '(from outside)';

/** What the mail says of itself. */
export interface AuthorClaim {
  /** The one From address, canonical; null when there is none or several. */
  readonly from: string | null;
  /** Sender: who sent it for the author; canonical. */
  readonly sentBy: string | null;
  /** It is a calendar message of any kind. */
  readonly hasCalendar?: boolean;
  /** It came in from outside once. */
  readonly passedOn: boolean;
  /** A report of a mail system, which is nobody's mail. */
  readonly isBounce: boolean;
  /** Whom it was written to, as its header says; canonical. */
  readonly addressedTo: readonly string[];
}

/** Of a mail whose sender wrote it and sent it himself. */
export const plainClaim = (from: string | null): AuthorClaim => ({
  from,
  sentBy: null,
  passedOn: false,
  isBounce: false,
  addressedTo: [],
});

export interface LocalUsers {
  /** The address is in one of our mail domains. */
  isOurs(address: string): boolean;
  /** A person with a seat has it. */
  isPerson(address: string): boolean;
}

export interface Author {
  /** Null: it is not by one of ours. */
  readonly address: string | null;
  /** Why not, for the trace; else empty. */
  readonly whyNot: Reason;
}

const by = (address: string): Author => ({ address, whyNot: '' });
const noAuthor = (whyNot: Reason): Author => ({ address: null, whyNot });

/** `mailFrom`: null for the null reverse-path. Only for mail from inside. */
export function authorOf(claim: AuthorClaim, mailFrom: string | null, people: LocalUsers): Author {
  const author = claimedAuthor(claim, mailFrom, people);
  const { from, sentBy, hasCalendar } = claim;
  // A Sender outside our domains is a calendar service, such as Google's, that sends for the user in From.
  if (!hasCalendar || from === null || sentBy === null || !people.isOurs(sentBy) || isSame(sentBy, from))
    return author;
  if (author.address !== from) return author;
  const isProven = mailFrom !== null && isSame(sentBy, mailFrom);
  return isProven ? by(mailFrom) : noAuthor(reason('cause.forwardedMeeting'));
}

function claimedAuthor(claim: AuthorClaim, mailFrom: string | null, people: LocalUsers): Author {
  const { from, sentBy, passedOn, isBounce } = claim;
  if (isBounce) return noAuthor(reason('cause.deliveryReport'));
  if (passedOn) return noAuthor(reason('cause.redirected'));
  if (from !== null && !people.isOurs(from)) return noAuthor(reason('cause.externalFrom'));
  if (mailFrom === null) return from === null ? noAuthor(reason('cause.noSender')) : by(from);
  const isRewritten = isRewrittenSender(mailFrom);
  if (from === null) {
    return people.isOurs(mailFrom) && !isRewritten
      ? by(mailFrom)
      : noAuthor(reason('cause.senderNotInternal'));
  }
  if (isSame(from, mailFrom)) return by(from);
  if (isRewritten || !isInLocalDomain(mailFrom, people))
    return noAuthor(reason('cause.externalEnvelopeSender'));
  if (!people.isPerson(mailFrom)) return by(from);
  return sentBy !== null && isSame(sentBy, mailFrom) ? by(from) : by(mailFrom);
}

/**
 * Somebody outside whose mail one of ours passes on, to an address that he need not know (RFC 3464 §4.2).
 */
export interface ExternalSender {
  /** The address of ours that he wrote to, as far as the mail tells. */
  readonly wroteTo: string | null;
}

/** Null when the reports about a mail from inside go to somebody of ours, or to nobody. */
export function externalSenderOf(
  claim: AuthorClaim,
  mailFrom: string | null,
  author: Author,
  people: LocalUsers,
): ExternalSender | null {
  if (mailFrom === null || author.address !== null) return null;
  if (people.isOurs(mailFrom) && !isRewrittenSender(mailFrom)) return null;
  return { wroteTo: claim.addressedTo.find((address) => people.isOurs(address)) ?? null };
}

/**
 * SRS: the sender of a redirected mail, rewritten into an address of ours so that reports find the way back. What is sent there
 * reaches somebody outside. Microsoft 365 writes `bounces+SRS=…`.
 */
export const isRewrittenSender = (address: string): boolean => /^(?:srs[01][=+-]|[^@]*\+srs=)/i.test(address);

const isSame = (a: string, b: string): boolean => addressKey(a) === addressKey(b);

/** Bounce addresses often have a host name of their own: `bounces.example.org`. */
function isInLocalDomain(address: string, people: LocalUsers): boolean {
  const labels = address.slice(address.lastIndexOf('@') + 1).split('.');
  return labels.some((_, index) => people.isOurs(`x@${labels.slice(index).join('.')}`));
}

/**
 * The mark by which the gateway knows a mail again that it let in from outside, when a mailbox or a list of ours sends it
 * out: a comment in the gateway's own Received field. Whoever writes it himself only loses our signature.
 */
export function wasForwarded(header: Header): boolean {
  return fieldsNamed(header, 'received').some(({ value }) => value.includes(FROM_OUTSIDE));
}

/**
 * Which of the organisations on this cluster a mail from inside is by: its rules decide, and only its people may sign. Pure.
 *
 * MAIL FROM tells it, also the bounce address of a program and the one that a redirecting mailbox has written. Without it the
 * mail's own words do: whom of ours a stranger wrote to whose mail is passed on, or From.
 * `organisationOf`: null for a domain that is not ours. The result is null when nobody of ours has to do with the mail.
 */
export function organisationOfMail(
  { from, passedOn, addressedTo }: Pick<AuthorClaim, 'from' | 'passedOn' | 'addressedTo'>,
  mailFrom: string | null,
  organisationOf: (address: string) => string | null,
): string | null {
  const under = (address: string): string | null => {
    const labels = address.slice(address.lastIndexOf('@') + 1).split('.');
    for (const [index] of labels.entries()) {
      const found = organisationOf(`x@${labels.slice(index).join('.')}`);
      if (found !== null) return found;
    }
    return null;
  };
  const named = passedOn ? [mailFrom, ...addressedTo, from] : [mailFrom, from, ...addressedTo];
  for (const address of named) {
    const found = address === null ? null : under(address);
    if (found !== null) return found;
  }
  return null;
}
