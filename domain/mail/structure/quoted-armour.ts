/** Recovers OpenPGP messages from the text of a forward or reply, where mail clients have quoted and respaced them. Pure. */

import { parseMailbox } from '#domain/formats/address/address.ts';

const BEGIN = '-----BEGIN PGP MESSAGE-----';
const END = '-----END PGP MESSAGE-----';

/** Quotation marks and indentation, then the dash-escaping of a signed text (RFC 9580 §7.2). */
const unquote = (line: string): string => line.replace(/^[>|\s]*(?:- (?=-))?/, '').trimEnd();

/** Each message as well-formed armour with CRLF line endings. One that is cut off is returned too, and fails to decrypt. */
export function extractQuotedArmour(text: string): string[] {
  const blocks: { readonly headers: string[]; readonly data: string[] }[] = [];
  let current: (typeof blocks)[number] | null = null;
  for (const line of text.split(/\r\n?|\n/).map(unquote)) {
    if (line === BEGIN) {
      current = { headers: [], data: [] };
      blocks.push(current);
    } else if (line === END) current = null;
    else if (/^Charset: [\w.:-]+$/.test(line)) current?.headers.push(line);
    else if (/^[A-Za-z0-9+/=]+$/.test(line)) current?.data.push(line);
    else if (line !== '') current?.data.splice(0); // What came before was part of a wrapped header.
  }
  return blocks.map(({ headers, data }) => [BEGIN, ...headers, '', ...data, END, ''].join('\r\n'));
}

const ATTRIBUTION = /^\*?(?:From|Von|Van|De)\s?:|(?:wrote|schrieb|schreef|a écrit)\b.*:$/i;
const ATTRIBUTION_CHARS_MAX = 500;

/** The address that the text names as the author of the forwarded message. Only a hint: anyone can type it. */
export function findQuotedAuthor(text: string): string | null {
  for (const line of text.split(/\r\n?|\n/).map(unquote)) {
    if (line.length > ATTRIBUTION_CHARS_MAX || !ATTRIBUTION.test(line)) continue;
    const parsed = parseMailbox(/[^\s<>[\]():"',;]+@[^\s<>[\]():"',;]+/.exec(line)?.[0] ?? '');
    if (parsed.ok) return parsed.address.text;
  }
  return null;
}
