/** Finds the places in an HTML document where added content is shown first and last. */
import { endOfTag } from './html-tokens.ts';

/** Neither position is inside a comment or a script. */
export function findBodyRange(html: string): { readonly start: number; readonly end: number } {
  const { markup, end } = blankHiddenMarkup(html);
  const body = markup.search(/<body[\s>]/i);
  const start = body === -1 ? findHeadEnd(markup) : endOfTag(markup, body) + 1;
  const closing = Math.max(start, markup.toLowerCase().lastIndexOf('</body'));
  return { start, end: closing === start ? end : closing };
}

function findHeadEnd(markup: string): number {
  const head = /<\/head\s*>/i.exec(markup) ?? /^\s*(?:<!doctype[^>]*>\s*)?(?:<html[^>]*>)?/i.exec(markup);
  return head === null ? 0 : head.index + head[0].length;
}

/** Replaces comments and scripts with blanks of the same length. `end` is the start of an unterminated one, if any. */
function blankHiddenMarkup(html: string): { readonly markup: string; readonly end: number } {
  let end = html.length;
  const hidden =
    /<!--(?:-?>|[\s\S]*?(?:--!?>|$))|<(script|style|title|textarea|xmp|template)\b[\s\S]*?(?:<\/\1\s*>|$)/gi;
  const markup = html.replace(hidden, (match, element: string | undefined, offset: number) => {
    const isTerminated = element === undefined ? /(?:--!?|^<!--?)>$/.test(match) : /<\/\w+\s*>$/.test(match);
    if (!isTerminated) end = offset;
    return ' '.repeat(match.length);
  });
  return { markup, end };
}
