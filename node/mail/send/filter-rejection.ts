/** Recognises the reply of a spam or virus filter. What it rejects mostly has a forged sender. Pure. */
import type { Answer } from './answer.ts';

/** RFC 7372: DKIM, SPF and reverse DNS. 5.7.27 is a sender domain with a null MX (RFC 7505). */
const FAILED_CHECK = /^5\.7\.2[0-7]$/;
/** Exim has no enhanced status codes. */
const POLICY = /^5\.(?:7\.\d+|0\.0)$/;
const VERDICT = /\b(?:SPF|DMARC|spam(?:assassin)?|phish\w*|virus\w*|malware|infected)\b/i;
/** Default replies of filters that name no such verdict: rspamd, Gmail, Proxmox, Postfix's header checks and milters, Exim. */
const CONTENT_VERDICT =
  /\b(?:GTUBE|unsolicited|junk|spoof\w*|forged|DKIM|policy reasons|(?:content|command) rejected|administrative prohibition)\b/i;
const ADDRESS_OR_HOST = /\S*@\S*|[\w-]+(?:\.[\w-]+)+/g;

export function isFilterRejection({ remote, status, stage, text }: Answer): boolean {
  if (!remote) return false;
  if (FAILED_CHECK.test(status)) return true;
  if (!POLICY.test(status) && !text.startsWith('554')) return false;
  const words = text.replace(ADDRESS_OR_HOST, ' ');
  return VERDICT.test(words) || (stage === 'data' && CONTENT_VERDICT.test(words));
}
