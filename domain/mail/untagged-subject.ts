/** Removes the tags and banners that programs add to a subject, and rewrites their forms of a forward as `Fwd:`. Pure. */
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { firstValue, type Header } from '#domain/formats/mime/header.ts';

export const TOPIC_CHARS_MAX = 1000;
export const TAGS = /\[[^\]]*\]|\{[^}]*\}/g;
/** As in `***SPAM*** Results`. */
const BANNER = /\*{1,5}[\p{Lu} ]+\*{1,5}(?=\s*[^\s*])/gu;
/** `[Fwd: …]` and `… (fwd)` (RFC 5256 §2.1). */
const WRAPPED_FORWARD = /\[fwd?:((?:[^[\]]|\[[^[\]]*\])*)\]/gi;
/** Mutt's `[sender@example.org: …]`. */
const MUTT_FORWARD = /^\s*\[[^\s@[\]]+@[^\s:[\]]+: (.*)\]\s*$/;
const FORWARD_TRAILER = /\(fwd\)/gi;
/** As in `Re(2):` and `Doorst.:`. */
const PREFIX_SUFFIX = /(?:\(\d+\)|\.)(?=:)/g;

export const readSubject = (header: Header, field = 'subject'): string =>
  decodeEncodedWords(firstValue(header, field) ?? '').slice(0, TOPIC_CHARS_MAX);

export const untaggedSubject = (header: Header, field = 'subject'): string =>
  stripTags(readSubject(header, field));

export function stripTags(text: string): string {
  const subject = text.slice(0, TOPIC_CHARS_MAX);
  const withoutTrailer = subject.replace(FORWARD_TRAILER, '');
  return (withoutTrailer === subject ? subject : `Fwd: ${withoutTrailer}`)
    .replace(MUTT_FORWARD, 'Fwd: $1')
    .replace(WRAPPED_FORWARD, 'Fwd: $1')
    .replace(PREFIX_SUFFIX, '')
    .replace(TAGS, '')
    .replace(BANNER, '');
}
