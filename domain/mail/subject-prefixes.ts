/** The prefixes that mail clients put before the subject of a reply or a forward. Pure. */

const USUAL =
  're|res|r|i|fwd?|aw|wg|wtr|antw|doorst|tr|réf?|rv|enc|sv|vs|vb|vl|odp|pd|ynt|回复|答复|转发|回覆|轉寄|返信|転送';
const USUAL_PREFIXES = new RegExp(String.raw`^(?:\s*(?:${USUAL})(?:\(\d+\)|\.)? ?[:\uff1a])+`, 'iu');
const HAS_USUAL_PREFIX = new RegExp(
  String.raw`^(?:\s*\p{L}{1,12} ?[:\uff1a])*?\s*(?:${USUAL}) ?[:\uff1a]`,
  'iu',
);
/** Includes labels that a mail server adds behind the gateway, such as `EXTERNAL:`. */
const REPLY_PREFIXES = /^(?:\s*\p{L}{1,12} ?[:：])+/u;
/** Outlook's prefixes have at most three letters, except in a few languages. `Urgent:` is not one. */
const OUTLOOK_PREFIX = /^\s*(?:\p{L}{1,3}|antw|doorst|σχετ|ответ) ?[:：]/iu;

/** Without any other sign of a reply, only these count. `HR:` does not. */
export const hasUsualPrefix = (subject: string): boolean => HAS_USUAL_PREFIX.test(subject);

export const hasOutlookPrefix = (subject: string): boolean => OUTLOOK_PREFIX.test(subject);

export const stripUsualPrefixes = (subject: string): string => subject.replace(USUAL_PREFIXES, '');

/** Removes every word before a colon. */
export const stripReplyPrefixes = (subject: string): string => subject.replace(REPLY_PREFIXES, '');
