/** Converts plain text to blocks: paragraphs, nested quotations and a grey signature. Flowed text (RFC 3676) is joined. */
import { parseTextLines, type TextLine } from '#domain/kernel/text/text-lines.ts';
import { BODY_STYLE, GREY, paragraph, QUOTE_BOX } from './layout/styles.ts';
import { linkify } from './text/links.ts';
import { type Block, gap, type TextStyle } from './text/model.ts';

const TAB_COLUMNS = 8;
const PARAGRAPH_GAP = 8;

export function plainTextBlocks(
  text: string,
  { isFlowed, deletesSpace }: { isFlowed: boolean; deletesSpace: boolean },
): Block[] {
  const joined = parseTextLines(text, isFlowed, deletesSpace);
  const signature = joined.findLastIndex((line) => line.text === '-- ' || line.text === '--');
  const [body, rest] =
    signature === -1 ? [joined, []] : [joined.slice(0, signature), joined.slice(signature)];
  return [...linesToBlocks(body, 0, BODY_STYLE), ...linesToBlocks(rest, 0, { ...BODY_STYLE, colour: GREY })];
}

function linesToBlocks(lines: readonly TextLine[], depth: number, style: TextStyle): Block[] {
  const blocks: Block[] = [];
  for (let i = 0; i < lines.length;) {
    let end = i;
    if (lines[i]!.depth > depth) {
      while (end < lines.length && lines[end]!.depth > depth) end += 1;
      const children = linesToBlocks(lines.slice(i, end), depth + 1, { ...style, colour: GREY });
      blocks.push(gap(PARAGRAPH_GAP), { kind: 'box', tag: 'BlockQuote', style: QUOTE_BOX, children });
    } else if (lines[i]!.text.trim() === '') {
      end = i + 1;
    } else {
      while (end < lines.length && lines[end]!.depth === depth && lines[end]!.text.trim() !== '') end += 1;
      const text = lines
        .slice(i, end)
        .map((line) => expandTabs(line.text.trimEnd()))
        .join('\n');
      blocks.push(gap(PARAGRAPH_GAP), paragraph(linkify(text, style)));
    }
    i = end;
  }
  return blocks;
}

/** Expands tabs, and preserves leading and repeated spaces as no-break spaces. */
function expandTabs(line: string): string {
  let out = '';
  for (const part of line.split(/(\t)/)) {
    out += part === '\t' ? ' '.repeat(TAB_COLUMNS - (out.length % TAB_COLUMNS)) : part;
  }
  return out.replace(/ {2,}|^ /g, (spaces) => '\u00a0'.repeat(spaces.length));
}
