/** Which letters have all words of a search in their names, their subject or the names of their files. Pure. */
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';

const WORDS_MAX = 20;

/** Null: nothing was asked for. */
export function messageFilter(query: string): ((header: MessageHeader) => boolean) | null {
  const words = plain(query)
    .split(/\s+/)
    .filter((word) => word !== '')
    .slice(0, WORDS_MAX);
  if (words.length === 0) return null;
  return ({ from, to, cc, subject, fileNames = [] }) => {
    const text = plain([from, to, cc, subject, ...fileNames].join('\n'));
    return words.every((word) => text.includes(word));
  };
}

/** Without accents and case, as people type: `Müller`, `muller` and `MÜLLER` are the same. */
const plain = (text: string): string =>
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
