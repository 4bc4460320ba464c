/**
 * Reads hand-written YAML files. A file saved as "ANSI" is accepted if its invalid UTF-8 is confined to comments;
 * damage to a value must be reported.
 */
import { readFileSync } from 'node:fs';
import { decodeText } from '#domain/kernel/text/decode-text.ts';
import { TextFileError } from './read-text-file.ts';

interface ConfigText {
  /** Undecodable characters are replaced by U+FFFD. */
  readonly text: string;
  /** If a value parsed from the text contains replaced characters, says where they are and what to do. */
  findEncodingLoss(value: unknown): { readonly place: string; readonly problem: string } | null;
}

/** `name` is the file name for error messages. */
export function readConfigText(path: string, name: string = path): ConfigText {
  const bytes = readFileSync(path);
  const decoded = decodeText(bytes);
  if (decoded.kind === 'text') return { text: decoded.text, findEncodingLoss: () => null };
  const text = bytes.toString('utf8');
  const encodingProblem = { place: `${name}:${decoded.line}`, problem: decoded.reason };
  if (text.includes('\0')) throw new TextFileError(`${encodingProblem.place}: ${encodingProblem.problem}`);
  return {
    text,
    findEncodingLoss: (value) => (JSON.stringify(value ?? null).includes('\ufffd') ? encodingProblem : null),
  };
}
