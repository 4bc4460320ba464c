/**
 * Where the fields end in a header that has no empty line behind it, as scripts write it.
 *
 * `Server: db1` is a field by its form and a text by its meaning. So the last lines belong to the text when no mail
 * program writes a field of that name, or when the field stood before already. Readers must then be given the empty
 * line, or some of them will show no text at all.
 */
import { isKnownName, isSingleton } from './field-classes.ts';
import type { Header, HeaderField } from './header.ts';
import { latin1Text } from './text.ts';

/** Offset in the mail, between the start and the end of the header. */
export function endOfFields({ start, fields, malformed }: Header): number {
  let count = fields.length;
  while (count > 0 && isText(fields, count - 1)) count -= 1;
  const last = fields[count - 1];
  if (last !== undefined) return last.start + ownLinesOf(last);
  return malformed[0]?.end ?? start; // The line of a mailbox file, or nothing.
}

/**
 * The same where the empty line between two paragraphs of the text passes for the end of the header: in a mail that no
 * mail program wrote, the last fields with one word for a name (`Host: db1`) are text.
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
  if (!isKnownName(key) || FORMS.get(key)?.test(value) === false) return true;
  return isSingleton(key) && fields.findIndex((field) => field.key === key) < index;
}

/**
 * The least that a field of that name holds: `Date: yesterday` and `To: be done` are text. Not so `To: admin` or an empty `Cc:`,
 * nor whatever stands in the first From, without which many servers refuse a mail.
 */
const FORMS = new Map([
  ['date', /\d:\d\d|\d[ -][a-z]{3}[ -]\d/i],
  ['message-id', /[<@]/],
  ...['sender', 'reply-to', 'to', 'cc'].map((key) => [key, /[@:]|^\S*$/] as const),
]);

/** RFC 5322 §2.1.1. A program folds where the next word would pass it. */
const LINE_SHOULD = 78;
/** Some fold earlier. */
const FOLDED_EARLY = 18;

/** Octets of the field without indented text: a line that was folded is long, or ends where a list goes on. */
function ownLinesOf(field: HeaderField): number {
  const lines = latin1Text(field.raw).match(/[^\n]*\n|[^\n]+$/g) ?? [];
  let size = lines[0]?.length ?? 0;
  for (let i = 1; i < lines.length; i += 1) {
    const before = lines[i - 1]!.trimEnd();
    const word = /^\s*(\S*)/.exec(lines[i]!)![1]!;
    const isFolded =
      /[;,:=]$/.test(before) ||
      /^[<=]/.test(word) ||
      before.length + 1 + word.length > LINE_SHOULD - FOLDED_EARLY;
    if (!isFolded && word !== '') return size;
    size += lines[i]!.length;
  }
  return size;
}
