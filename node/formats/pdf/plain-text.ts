/**
 * Plain text to blocks: paragraphs, quotations by their `>` signs, the signature.
 */
import { type TextLine, textLines } from '#domain/kernel/text/text-lines.ts';
import type { Block, TextStyle } from '#node/formats/pdf/text/model.ts';
import { BODY, GREY, paragraph, QUOTE_BOX, words } from './layout/styles.ts';

const TAB_COLUMNS = 8;
const PARAGRAPH_GAP = 8;

export function plainTextBlocks(text: string, isFlowed: boolean, deletesSpace: boolean): Block[] {
  const joined = textLines(text, isFlowed, deletesSpace);
  const signature = joined.findLastIndex((line) => line.text === '-- ' || line.text === '--');
  const [body, rest] =
    signature === -1 ? [joined, []] : [joined.slice(0, signature), joined.slice(signature)];
  return [...blocksOf(body, 0, BODY), ...blocksOf(rest, 0, { ...BODY, colour: GREY })];
}

function blocksOf(lines: readonly TextLine[], depth: number, style: TextStyle): Block[] {
  const blocks: Block[] = [];
  for (let i = 0; i < lines.length; ) {
    let end = i;
    if (lines[i]!.depth > depth) {
      while (end < lines.length && lines[end]!.depth > depth) end += 1;
      const children = blocksOf(lines.slice(i, end), depth + 1, { ...style, colour: GREY });
      blocks.push(
        { kind: 'gap', height: PARAGRAPH_GAP },
        { kind: 'box', tag: 'BlockQuote', style: QUOTE_BOX, children },
      );
    } else if (lines[i]!.text.trim() === '') {
      end = i + 1;
    } else {
      while (end < lines.length && lines[end]!.depth === depth && lines[end]!.text.trim() !== '') end += 1;
      const text = lines
        .slice(i, end)
        .map((line) => withoutTabs(line.text.trimEnd()))
        .join('\n');
      blocks.push({ kind: 'gap', height: PARAGRAPH_GAP }, paragraph([words(text, style)]));
    }
    i = end;
  }
  return blocks;
}

/** Spaces at the start of a line are kept by no-break ones. */
function withoutTabs(line: string): string {
  let out = '';
  for (const part of line.split(/(\t)/)) {
    out += part === '\t' ? ' '.repeat(TAB_COLUMNS - (out.length % TAB_COLUMNS)) : part;
  }
  return out.replace(/ {2,}|^ /g, (spaces) => '\u00a0'.repeat(spaces.length));
}
