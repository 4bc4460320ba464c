/**
 * Finds the blocks from `-----BEGIN …` to `-----END …` in pasted or saved text.
 *
 * Anything that mail clients, editors and terminals add around the lines is stripped: quote marks, indentation,
 * non-breaking spaces and dash escapes. Text between blocks is ignored.
 */
import { decodeText } from '#domain/kernel/text/decode-text.ts';

export interface KeyBlock {
  /** `CERTIFICATE`, `PGP PUBLIC KEY BLOCK` … */
  readonly label: string;
  /** The whole cleaned block, with LF line endings. */
  readonly text: string;
  /** False if the END line is missing. */
  readonly isComplete: boolean;
}

/** Leading white space, quote marks and dash escapes, and trailing white space. Zero-width spaces count as white space. */
const LINE_DECORATION = /^(?:[\s>|\u200b\ufeff]|- (?=-))+|(?<![\s\u200b\ufeff])[\s\u200b\ufeff]+$/g;
/** Word processors turn two hyphens into a dash, and users miss the first or last one when copying. */
const BOUNDARY_LINE =
  /[-\u2010-\u2015]{2,8} ?(BEGIN|END) ([A-Z0-9][A-Z0-9 ,/]{0,60}?) ?[-\u2010-\u2015]{2,8}/g;

export function findKeyBlocks(octets: Uint8Array): KeyBlock[] {
  const text = decodeKeyText(octets)
    .split(/\r\n?|[\n\u2028\u2029]/)
    .map((line) => line.replace(LINE_DECORATION, ''))
    .join('\n');
  const blocks: KeyBlock[] = [];
  let currentBlock: { label: string; from: number } | null = null;
  const add = (label: string, body: string, { isComplete }: Pick<KeyBlock, 'isComplete'>): void => {
    const lines = [`-----BEGIN ${label}-----`, body.replace(/^\n|\n$/g, ''), `-----END ${label}-----`, ''];
    blocks.push({ label, text: lines.join('\n'), isComplete });
  };
  for (const boundary of text.matchAll(BOUNDARY_LINE)) {
    const [match, keyword, label = ''] = boundary;
    const isComplete = keyword === 'END' && label === currentBlock?.label;
    if (currentBlock) add(currentBlock.label, text.slice(currentBlock.from, boundary.index), { isComplete });
    currentBlock = keyword === 'BEGIN' ? { label, from: boundary.index + match.length } : null;
  }
  if (currentBlock) add(currentBlock.label, text.slice(currentBlock.from), { isComplete: false });
  return blocks;
}

/** The blocks are ASCII, so they are readable even in a file with an unknown encoding. */
function decodeKeyText(octets: Uint8Array): string {
  const decoded = decodeText(octets);
  if (decoded.kind === 'text') return decoded.text;
  return Buffer.from(octets).toString('latin1').replaceAll('\0', '');
}
