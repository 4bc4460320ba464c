/** A plain text as HTML: paragraphs, quotations, addresses as links. */
import type { TextLine } from '#domain/kernel/text/text-lines.ts';
import { Html, html } from '#node/partners/page-kit/html.ts';

/** Signs behind an address belong to the sentence around it. */
const ADDRESS = /\bhttps?:\/\/[^\s<>"'`\u2066-\u2069]{1,2000}/gi;
const BEHIND = /[.,;:!?)\]}»”’*_]+$/;

export function textHtml(lines: readonly TextLine[], depth = 0): Html {
  const blocks: Html[] = [];
  for (let i = 0; i < lines.length; ) {
    let end = i;
    if (lines[i]!.depth > depth) {
      while (end < lines.length && lines[end]!.depth > depth) end += 1;
      blocks.push(html`<blockquote>${textHtml(lines.slice(i, end), depth + 1)}</blockquote>`);
    } else if (lines[i]!.text.trim() === '') end += 1;
    else {
      while (end < lines.length && lines[end]!.depth === depth && lines[end]!.text.trim() !== '') end += 1;
      const text = lines.slice(i, end).map((line) => line.text.trimEnd());
      blocks.push(html`<p class="plain" dir="auto">${linked(text.join('\n'))}</p>`);
    }
    i = end;
  }
  return joined(blocks);
}

const joined = (pieces: readonly Html[]): Html => new Html(pieces.map(({ text }) => text).join(''));

function linked(text: string): Html {
  const pieces: Html[] = [];
  let at = 0;
  for (const { 0: found, index } of text.matchAll(ADDRESS)) {
    const address = found.replace(BEHIND, '');
    if (!URL.canParse(address)) continue;
    pieces.push(
      html`${text.slice(at, index)}<a href="${address}" target="_blank" rel="noopener noreferrer">${address}</a>`,
    );
    at = index + address.length;
  }
  return joined([...pieces, html`${text.slice(at)}`]);
}
