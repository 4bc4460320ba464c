/**
 * Decodes the text between the BEGIN and END lines of armour and PEM: header fields, a blank line, base64 and, in
 * OpenPGP, a checksum.
 *
 * Parsing is lenient where that is unambiguous: the blank line may be missing or contain white space, and the fields
 * (RFC 9580 §6.2) and checksum (§6.1) are ignored. Anything else that is not base64 is reported as damage.
 */
export type ArmouredBody =
  | { readonly ok: true; readonly octets: Buffer }
  /** `error` is a human-readable description. */
  | { readonly ok: false; readonly error: string };

/** In UTF-8 that was decoded as Latin-1, a non-breaking space is two characters. */
const SPACE = '(?:\\s|\\u00c2\\u00a0)';
const FIELDS = new RegExp(
  `${SPACE}*(?:[A-Za-z][A-Za-z0-9-]*:(?:[ \\t][^\\n]*)?(?:\\r?\\n|$)${SPACE}*)*`,
  'y',
);
const CHECKSUM = /\s=[A-Za-z0-9+/]{4}\s*$/;
const CHECKSUM_TAIL_CHARS = 64; // The checksum and trailing white space.

export function decodeArmouredBody(body: string): ArmouredBody {
  FIELDS.lastIndex = 0;
  const fields = FIELDS.exec(body)?.[0] ?? '';
  const base64 = stripChecksum(body.slice(fields.length).replaceAll('\u00c2\u00a0', ' '));
  const invalid = /[^A-Za-z0-9+/=\s]/.exec(base64);
  if (invalid)
    return damaged(`it holds ${JSON.stringify(invalid[0])}, which is not valid in a key or certificate`);
  const end = base64.indexOf('=');
  const padding = end < 0 ? '' : base64.slice(end);
  if (/^=(?:3D|\s*[A-Za-z0-9+/])/i.test(padding)) {
    return damaged('it is quoted-printable encoded ("=3D", or "=" at line ends), as in a raw message');
  }
  if (/[^=\s]/.test(padding)) return damaged('there is data after its end');
  return { ok: true, octets: Buffer.from(base64, 'base64') };
}

function stripChecksum(text: string): string {
  const tailStart = Math.max(0, text.length - CHECKSUM_TAIL_CHARS);
  // The added space lets a checksum match at the very start of the tail.
  const index = ` ${text.slice(tailStart)}`.search(CHECKSUM);
  return index < 0 ? text : text.slice(0, tailStart + index);
}

const damaged = (problem: string): ArmouredBody => ({ ok: false, error: `damaged: ${problem}` });
