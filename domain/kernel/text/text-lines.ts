/** Splits plain text into lines with their quote depth, and joins flowed lines (RFC 3676). */
export interface TextLine {
  readonly depth: number;
  readonly text: string;
}

/** Deeper quotes keep their text but are clamped to this depth. */
const QUOTE_DEPTH_MAX = 8;

export function parseTextLines(text: string, isFlowed: boolean, deletesSpace: boolean): readonly TextLine[] {
  const lines = splitQuotedLines(text);
  return isFlowed ? joinFlowed(lines, deletesSpace) : lines;
}

/** RFC 3676 §4.5 */
function splitQuotedLines(text: string): TextLine[] {
  return text.split(/\r\n|\n|\r/).map((raw) => {
    const quotePrefix = /^>(?: ?>)*/.exec(raw)?.[0] ?? '';
    const depth = quotePrefix.replaceAll(' ', '').length;
    const rest = raw.slice(quotePrefix.length);
    return { depth: Math.min(depth, QUOTE_DEPTH_MAX), text: depth > 0 ? rest.replace(/^ /, '') : rest };
  });
}

/** RFC 3676 §4.1, §4.2 and §4.4: a trailing space continues the line, and a leading space is stuffing. */
function joinFlowed(lines: readonly TextLine[], deletesSpace: boolean): TextLine[] {
  const out: TextLine[] = [];
  let isContinued = false;
  for (const line of lines) {
    const text = line.depth === 0 ? line.text.replace(/^ /, '') : line.text;
    const last = out.at(-1);
    if (isContinued && last !== undefined && last.depth === line.depth && text !== '-- ') {
      const start = deletesSpace ? last.text.slice(0, -1) : last.text;
      out[out.length - 1] = { depth: line.depth, text: start + text };
    } else out.push({ depth: line.depth, text });
    isContinued = text.endsWith(' ') && text !== '-- ';
  }
  return out;
}
