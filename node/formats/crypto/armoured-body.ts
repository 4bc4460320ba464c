/**
 * What stands between the lines BEGIN and END of armour and PEM: fields, an empty line, base64, and in OpenPGP a checksum.
 *
 * Read as leniently as nothing can be misread: the empty line may be missing or hold white space, fields are ignored
 * (RFC 9580 §6.2), and so is the checksum (§6.1). Everything else that is not base64 is damage, and named.
 */
export type ArmouredBody =
  | { readonly ok: true; readonly octets: Buffer }
  /** `damage`: what is wrong, for people. */
  | { readonly ok: false; readonly damage: string };

/** Where a text was read octet by octet, a non-breaking space is two characters. */
const SPACE = '(?:\\s|\\u00c2\\u00a0)';
const FIELDS = new RegExp(
  `${SPACE}*(?:[A-Za-z][A-Za-z0-9-]*:(?:[ \\t][^\\n]*)?(?:\\r?\\n|$)${SPACE}*)*`,
  'y',
);
const CHECKSUM = /\s=[A-Za-z0-9+/]{4}\s*$/;

export function decodeArmouredBody(body: string): ArmouredBody {
  FIELDS.lastIndex = 0;
  const fields = FIELDS.exec(body)?.[0] ?? '';
  let base64 = body.slice(fields.length);
  if (base64.includes('\u00c2\u00a0')) base64 = base64.replaceAll('\u00c2\u00a0', ' ');
  const checksum = ` ${base64.slice(-CHECKSUM_PLACE)}`.search(CHECKSUM);
  if (checksum >= 0) base64 = base64.slice(0, Math.max(0, base64.length - CHECKSUM_PLACE) + checksum);
  const foreign = /[^A-Za-z0-9+/=\s]/.exec(base64);
  if (foreign)
    return damaged(`it holds ${JSON.stringify(foreign[0])}, which is not valid in a key or certificate`);
  const end = base64.indexOf('=');
  const padding = end < 0 ? '' : base64.slice(end);
  if (/^=(?:3D|\s*[A-Za-z0-9+/])/i.test(padding)) {
    return damaged('it is quoted-printable encoded ("=3D", or "=" at line ends), as in a raw message');
  }
  if (/[^=\s]/.test(padding)) return damaged('there is data after its end');
  return { ok: true, octets: Buffer.from(base64, 'base64') };
}

const CHECKSUM_PLACE = 64; // The checksum and white space behind it.

const damaged = (what: string): ArmouredBody => ({ ok: false, damage: `damaged: ${what}` });
