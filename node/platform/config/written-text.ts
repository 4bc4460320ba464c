/**
 * Text of YAML files that people write. One that was saved as "ANSI" is taken as long as only its comments hold letters that
 * are none in UTF-8; what is lost in a value must be told.
 */
import { readFileSync } from 'node:fs';
import { decodeText } from '#domain/kernel/text/decode-text.ts';
import { TextFileError } from './read-text-file.ts';

interface WrittenText {
  /** With a replacement character for each letter that is lost. */
  readonly text: string;
  /** Of a value that was made of the text: where letters are lost in it, and what to do. */
  lossIn(value: unknown): { readonly place: string; readonly problem: string } | null;
}

/** `name` is what messages call the file. */
export function readWrittenText(path: string, name: string = path): WrittenText {
  const bytes = readFileSync(path);
  const read = decodeText(bytes);
  if (read.kind === 'text') return { text: read.text, lossIn: () => null };
  const text = bytes.toString('utf8');
  const loss = { place: `${name}:${read.line}`, problem: read.reason };
  if (text.includes('\0')) throw new TextFileError(`${loss.place}: ${loss.problem}`);
  return { text, lossIn: (value) => (JSON.stringify(value ?? null).includes('\ufffd') ? loss : null) };
}
