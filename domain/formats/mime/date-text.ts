/** Formats an RFC 5322 §3.3 date. Always UTC, because a gateway has no time zone of its own. */
export function dateText(ms: number): string {
  return new Date(ms).toUTCString().replace('GMT', '+0000');
}
