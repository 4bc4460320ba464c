/**
 * Finds the end of a header that is not followed by an empty line, as is common in messages written by scripts.
 *
 * `Server: db1` has the syntax of a field but is meant as text. Trailing lines are therefore treated as body text if no
 * mail client writes a field of that name, or if the field has already occurred. The empty line must then be inserted,
 * or some clients will show no text at all.
 */
import { isKnownName, isSingleton } from './field-classes.ts';
import type { Header, HeaderField } from './header.ts';
import { latin1Text } from './text.ts';

/** Returns an offset in the message, between the start and the end of the header. */
export function endOfFields({ start, fields, malformed }: Header): number {
  let count = fields.length;
  while (count > 0 && isText(fields, count - 1)) count -= 1;
  const last = fields[count - 1];
  if (last !== undefined) return last.start + fieldSizeWithoutText(last);
  return malformed[0]?.end ?? start; // An mbox separator line, or nothing.
}

/**
 * Like `endOfFields`, for a message in which a paragraph break in the text looks like the end of the header. If the
 * message has no MIME fields, trailing fields with one-word names (`Host: db1`) are treated as text.
 */
export function endOfScriptFields(header: Header): number {
  const { fields, end } = header;
  if (fields.some(({ key }) => key === 'mime-version' || key.startsWith('content-'))) return end;
  let count = fields.length;
  while (count > 0 && /^[^-]+$/.test(fields[count - 1]!.key) && isText(fields, count - 1)) count -= 1;
  return fields[count]?.start ?? end;
}

function isText(fields: readonly HeaderField[], index: number): boolean {
  const { key, value } = fields[index]!;
  if (!isKnownName(key) || VALUE_PATTERNS.get(key)?.test(value) === false) return true;
  return isSingleton(key) && fields.findIndex((field) => field.key === key) < index;
}

/**
 * The minimum that a real field of each name contains. `Date: yesterday` and `To: be done` are text, but `To: admin`
 * and an empty `Cc:` are fields. So is the first From, whatever its value, because many servers reject a message
 * without one.
 */
const VALUE_PATTERNS = new Map([
  ['date', /\d:\d\d|\d[ -][a-z]{3}[ -]\d/i],
  ['message-id', /[<@]/],
  ...['sender', 'reply-to', 'to', 'cc'].map((key) => [key, /[@:]|^\S*$/] as const),
]);

/** RFC 5322 §2.1.1. Programs fold a line when the next word would exceed this length. */
const LINE_LENGTH_RECOMMENDED = 78;
/** Some programs fold this many characters earlier. */
const EARLY_FOLD_MARGIN = 18;

/** The size of the field without any indented body text. A folded line is either long or ends in the middle of a list. */
function fieldSizeWithoutText(field: HeaderField): number {
  const lines = latin1Text(field.raw).match(/[^\n]*\n|[^\n]+$/g) ?? [];
  let size = lines[0]?.length ?? 0;
  for (let i = 1; i < lines.length; i += 1) {
    const previousLine = lines[i - 1]!.trimEnd();
    const word = /^\s*(\S*)/.exec(lines[i]!)![1]!;
    const isFolded =
      /[;,:=]$/.test(previousLine) ||
      /^[<=]/.test(word) ||
      previousLine.length + 1 + word.length > LINE_LENGTH_RECOMMENDED - EARLY_FOLD_MARGIN;
    if (!isFolded && word !== '') return size;
    size += lines[i]!.length;
  }
  return size;
}
