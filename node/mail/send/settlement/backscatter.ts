/** Decides whether a bounce may be sent, or would probably reach somebody who never sent the message. Pure. */

import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { Attempt } from '../attempts/attempt.ts';

/** RFC 7372: DKIM, SPF and reverse DNS. 5.7.27 is a sender domain with a null MX (RFC 7505). */
const FAILED_CHECK_STATUS = /^5\.7\.2[0-7]$/;
/** 5.7.x is a policy rejection. 5.0.0 is included because Exim has no enhanced status codes. */
const POLICY_STATUS = /^5\.(?:7\.\d+|0\.0)$/;
const VERDICT = /\b(?:SPF|DMARC|spam(?:assassin)?|phish\w*|virus\w*|malware|infected)\b/i;
/** Default replies of filters that name no such verdict: rspamd, Gmail, Proxmox, Postfix's header checks and milters, Exim. */
const CONTENT_VERDICT =
  /\b(?:GTUBE|unsolicited|junk|spoof\w*|forged|DKIM|policy reasons|(?:content|command) rejected|administrative prohibition)\b/i;
const ADDRESS_OR_HOST = /\S*@\S*|[\w-]+(?:\.[\w-]+)+/g;

/** Includes reports from other servers, which have no sender to bounce to. */
export function isReport({ header }: Attempt): boolean {
  return header.kind !== 'mail' || header.envelope.sender === null;
}

/** Why a bounce would probably reach a bystander; null when nothing suggests it. */
export function backscatterRisk({ header, isFiltered }: Attempt): string | null {
  if (header.kind !== 'mail') return null;
  if (header.forgedSender !== undefined) return `the sender is forged (${header.forgedSender})`;
  return isFiltered ? 'a filter rejected it and the sender may be forged' : null;
}

export const mayBounce = (attempt: Attempt): boolean =>
  !isReport(attempt) && backscatterRisk(attempt) === null;

/** Recognises a spam or virus filter's reply. Such messages usually have a forged sender. */
export function isFilterRejection({ remote, status, stage, text }: DeliveryResult): boolean {
  if (!remote) return false;
  if (FAILED_CHECK_STATUS.test(status)) return true;
  if (!POLICY_STATUS.test(status) && !text.startsWith('554')) return false;
  const replyText = text.replace(ADDRESS_OR_HOST, ' ');
  return VERDICT.test(replyText) || (stage === 'data' && CONTENT_VERDICT.test(replyText));
}
