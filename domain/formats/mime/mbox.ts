/**
 * Splits an mbox file (RFC 4155) into its messages as it is read. Pure.
 *
 * Writers differ: some omit the empty line before a separator, some the date in it, and some do not quote `From ` in a body. A line
 * that begins with `From ` therefore separates if two of these hold: an empty line precedes it, it has a time, a header field follows.
 */

import { Buffer } from 'node:buffer';
import { beginsField } from './header.ts';

/** `mboxrd` adds a `>` to every line like `From ` or `>From `, and `mboxo` only to the former. */
export type MboxQuoting = 'mboxrd' | 'mboxo';

const LF = 0x0a;
const CR = 0x0d;
const GREATER_THAN = 0x3e;
const CAPITAL_F = 0x46;
/** A longer line is passed on in pieces, so that a file without line breaks is not held in memory. */
const LINE_BYTES_MAX = 64 * 1024;
/** Lines are joined in groups, because an object for each short line needs fifty times the size of the message. */
const GROUP_LINES = 1000;
const SEPARATOR_CHARS_MAX = 500;
const TIME_AND_YEAR = /\s\d\d?:\d\d(?::\d\d)?\s.*\d{4}/;
const QUOTED = { mboxrd: /^>+From /, mboxo: /^>From / };

/**
 * Checks the start of a file, allowing for a byte order mark and empty lines. `From :` is a header field in obsolete syntax.
 * A file that was cut out of a larger one begins in the middle of a message.
 */
export function isMbox(start: Buffer): boolean {
  const text = start.toString('latin1').replace(/^(?:\xef\xbb\xbf)?\s*/, '');
  if (/^From (?![ \t]*:)/.test(text)) return true;
  return (
    !/^[!-9;-~]+[ \t]*:/.test(text) && /\n\r?\nFrom \S+ [^\n]{0,100}\d\d:\d\d[^\n]{0,100}\n[\w-]+:/.test(text)
  );
}

const isEmpty = (line: Buffer | null): boolean =>
  line !== null && line.at(-1) === LF && (line.length === 1 || (line.length === 2 && line[0] === CR));

/** Yields the messages of an mbox file without separators and quoting, or null for one above `bytesMax`. */
export function* readMboxMessages(
  chunks: Iterable<Buffer>,
  quoting: MboxQuoting,
  bytesMax: number,
): Generator<Buffer | null> {
  /** Null until the first line that is not empty. */
  let message: MessageBuilder | null = null;
  let previous: Buffer | null = null;
  for (const [line, next] of withNext(splitLines(chunks))) {
    // Only a line that begins with `F` or `>` can be a separator or quoted, so the others are not decoded.
    const mayMatter = previous?.at(-1) === LF && (line[0] === CAPITAL_F || line[0] === GREATER_THAN);
    const text = mayMatter ? line.toString('latin1') : '';
    if (message === null) message = beginFirstMessage(line, bytesMax);
    else if (text.startsWith('From ') && isSeparator(previous, text, next)) {
      yield message.build();
      message = new MessageBuilder(bytesMax);
    } else message.add(line, QUOTED[quoting].test(text) ? line.subarray(1) : line);
    previous = line;
  }
  if (message !== null) yield message.build();
}

/** Null for an empty line. The first message of a file may lack its separator. */
function beginFirstMessage(line: Buffer, bytesMax: number): MessageBuilder | null {
  const text = line
    .toString('latin1')
    .replace(/^\xef\xbb\xbf/, '')
    .trimStart();
  if (text === '') return null;
  return new MessageBuilder(bytesMax, text.startsWith('From ') ? [] : [line]);
}

/** Collects the lines of one message, until they exceed `bytesMax`. */
class MessageBuilder {
  readonly #bytesMax: number;
  readonly #groups: Buffer[] = [];
  readonly #lines: Buffer[];
  #sizeBytes = 0;

  constructor(bytesMax: number, firstLines: readonly Buffer[] = []) {
    this.#bytesMax = bytesMax;
    this.#lines = [...firstLines];
  }

  /** The limit applies to the line as it is in the file. */
  add(line: Buffer, unquoted: Buffer): void {
    if (this.#lines.length === GROUP_LINES) this.#groups.push(Buffer.concat(this.#lines.splice(0)));
    this.#sizeBytes += line.length;
    if (this.#sizeBytes <= this.#bytesMax) this.#lines.push(unquoted);
  }

  /** Null if the message is too large. A final empty line belongs to the next separator. */
  build(): Buffer | null {
    if (this.#sizeBytes > this.#bytesMax) return null;
    const lines = isEmpty(this.#lines.at(-1) ?? null) ? this.#lines.slice(0, -1) : this.#lines;
    return Buffer.concat([...this.#groups, ...lines]);
  }
}

function isSeparator(previous: Buffer | null, line: string, next: Buffer | null): boolean {
  const hasTime = TIME_AND_YEAR.test(line.slice(0, SEPARATOR_CHARS_MAX));
  const precedesField = next !== null && beginsField(next);
  return [isEmpty(previous), hasTime, precedesField].filter(Boolean).length >= 2;
}

function* splitLines(chunks: Iterable<Buffer>): Generator<Buffer> {
  let rest: Buffer = Buffer.alloc(0);
  for (const chunk of chunks) {
    const data = Buffer.concat([rest, chunk]);
    let offset = 0;
    for (let end = data.indexOf(LF); end >= 0; end = data.indexOf(LF, offset)) {
      yield data.subarray(offset, end + 1);
      offset = end + 1;
    }
    // The last two bytes stay, so that the end of a long line never looks like an empty one.
    if (data.length - offset > LINE_BYTES_MAX) {
      yield data.subarray(offset, -2);
      offset = data.length - 2;
    }
    rest = data.subarray(offset);
  }
  if (rest.length > 0) yield rest;
}

function* withNext(lines: Iterable<Buffer>): Generator<[Buffer, Buffer | null]> {
  let current: Buffer | null = null;
  for (const line of lines) {
    if (current !== null) yield [current, line];
    current = line;
  }
  if (current !== null) yield [current, null];
}
