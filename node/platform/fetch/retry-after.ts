/** When a server wants to be asked again (RFC 9110 §10.2.3). Pure. */

/** `field`: seconds, or a date. Null: absent or unreadable. The time may be in the past, or years ahead. */
export function parseRetryAfter(field: string | undefined, nowMs: number): number | null {
  if (field === undefined) return null;
  if (/^\d{1,9}$/.test(field)) return nowMs + Number(field) * 1000;
  // All three date formats begin with the day of the week and are in UTC; the oldest does not say so.
  const atMs = /^[a-z]{3}/i.test(field) ? Date.parse(field.replace(/( \d{4})$/, '$1 GMT')) : Number.NaN;
  return Number.isNaN(atMs) ? null : atMs;
}
