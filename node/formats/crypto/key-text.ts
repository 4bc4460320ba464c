/**
 * Keys and certificates in text, as people copy and save it: every block from `-----BEGIN …` to `-----END …`.
 *
 * Taken away is what mail programs, editors and terminals put around the lines: marks of quotation, indentation,
 * non-breaking spaces, the dash escape of a signed text. What stands between the blocks is never looked at.
 */
import { decodeText } from '#domain/kernel/text/decode-text.ts';

export interface KeyBlock {
  /** `CERTIFICATE`, `PGP PUBLIC KEY BLOCK` … */
  readonly label: string;
  /** The whole block, clean, with LF. */
  readonly text: string;
  /** False: the end line is missing, the file was cut off. */
  readonly isWhole: boolean;
}

const AROUND_LINE = /^(?:[\s>|\u200b\ufeff]|- (?=-))+|[\s\u200b\ufeff]+$/g;
/** Word processors make dashes of two hyphens, and people miss the first or last one when they copy. */
const MARK = /[-\u2010-\u2015]{2,8} ?(BEGIN|END) ([A-Z0-9][A-Z0-9 ,/]{0,60}?) ?[-\u2010-\u2015]{2,8}/g;

/** Empty for octets that hold no such block, text or not. */
export function keyBlocks(octets: Uint8Array): KeyBlock[] {
  const text = textOf(octets)
    .split(/\r\n?|[\n\u2028\u2029]/)
    .map((line) => line.replace(AROUND_LINE, ''))
    .join('\n');
  const blocks: KeyBlock[] = [];
  let open: { label: string; from: number } | null = null;
  const add = (label: string, body: string, isWhole: boolean): void => {
    const lines = [`-----BEGIN ${label}-----`, body.replace(/^\n|\n$/g, ''), `-----END ${label}-----`, ''];
    blocks.push({ label, text: lines.join('\n'), isWhole });
  };
  for (const mark of text.matchAll(MARK)) {
    const [whole, word, label = ''] = mark;
    if (open) add(open.label, text.slice(open.from, mark.index), word === 'END' && label === open.label);
    open = word === 'BEGIN' ? { label, from: mark.index + whole.length } : null;
  }
  if (open) add(open.label, text.slice(open.from), false);
  return blocks;
}

/** The blocks are ASCII: in a file of another code page they can be read although its letters cannot. */
function textOf(octets: Uint8Array): string {
  const decoded = decodeText(octets);
  if (decoded.kind === 'text') return decoded.text;
  return Buffer.from(octets).toString('latin1').replaceAll('\0', '');
}
