/** Matches messages that contain every search term in their addresses, subject or attachment names. Pure. */
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';

const TERMS_MAX = 20;

/** Returns null for an empty query. */
export function createMessageFilter(query: string): ((header: MessageHeader) => boolean) | null {
  const terms = normalise(query)
    .split(/\s+/)
    .filter((term) => term !== '')
    .slice(0, TERMS_MAX);
  if (terms.length === 0) return null;
  return ({ from, to, cc, subject, fileNames = [] }) => {
    const text = normalise([from, to, cc, subject, ...fileNames].join('\n'));
    return terms.every((term) => text.includes(term));
  };
}

/** Ignores accents, case, and zero-width and bidirectional control characters, so `Müller`, `muller` and `MÜLLER` match. */
const normalise = (text: string): string =>
  text
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replaceAll('ß', 'ss')
    .replaceAll('ø', 'o')
    .replaceAll('ł', 'l')
    .replaceAll('æ', 'ae')
    .replaceAll('œ', 'oe')
    .replace(/[\u2066-\u2069\u202a-\u202e\u200b-\u200f]/g, '');
