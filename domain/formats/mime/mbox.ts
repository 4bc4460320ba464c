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
/** A longer line is passed on in pieces, so that a file without line breaks is not held in memory. */
const LINE_BYTES_MAX = 64 * 1024;
/** Lines are joined in groups, because an object for each short line needs fifty times the size of the message. */
const GROUP_LINES = 1000;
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
  line !== null && line.at(-1) === LF && (line.length === 1 || (line.length === 2 && line[0] === 0x0d));

/** Yields the messages of an mbox file without separators and quoting, or null for one above `bytesMax`. */
export function* readMboxMessages(
  chunks: Iterable<Buffer>,
  quoting: MboxQuoting,
  bytesMax: number,
): Generator<Buffer | null> {
  /** Null until the first line that is not empty. */
  let lines: Buffer[] | null = null;
  let groups: Buffer[] = [];
  let sizeBytes = 0;
  let previous: Buffer | null = null;
  const buildMessage = (messageLines: Buffer[]): Buffer | null =>
    sizeBytes > bytesMax
      ? null
      : Buffer.concat([
          ...groups,
          ...(isEmpty(messageLines.at(-1) ?? null) ? messageLines.slice(0, -1) : messageLines),
        ]);
  for (const [line, next] of withNext(splitLines(chunks))) {
    const start =
      previous?.at(-1) === LF && (line[0] === 0x46 || line[0] === 0x3e) ? line.toString('latin1') : '';
    if (lines === null) {
      const text = line
        .toString('latin1')
        .replace(/^\xef\xbb\xbf/, '')
        .trimStart();
      if (text !== '') lines = text.startsWith('From ') ? [] : [line];
    } else if (start.startsWith('From ') && isSeparator(previous, start, next)) {
      yield buildMessage(lines);
      lines = [];
      groups = [];
      sizeBytes = 0;
    } else {
      if (lines.length === GROUP_LINES) groups.push(Buffer.concat(lines.splice(0)));
      sizeBytes += line.length;
      if (sizeBytes <= bytesMax) lines.push(QUOTED[quoting].test(start) ? line.subarray(1) : line);
    }
    previous = line;
  }
  if (lines !== null) yield buildMessage(lines);
}

const isSeparator = (previous: Buffer | null, line: string, next: Buffer | null): boolean =>
  [
    isEmpty(previous),
    /\s\d\d?:\d\d(?::\d\d)?\s.*\d{4}/.test(line.slice(0, 500)),
    next !== null && beginsField(next),
  ].filter(Boolean).length >= 2;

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
