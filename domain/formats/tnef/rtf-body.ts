/**
 * Extracts a message body from RTF: the HTML or plain text that it encapsulates ([MS-OXRTFEX]), or else HTML with the
 * basic formatting of the rich text.
 */
import type { Buffer } from 'node:buffer';
import { escapeHtml } from '#domain/kernel/text/escape-html.ts';
import { TnefError } from './byte-cursor.ts';
import type { RtfStyle } from './rtf-control-words.ts';
import { RtfReader, type RtfWriter } from './rtf-reader.ts';

export interface RtfBody {
  readonly kind: 'html' | 'text';
  readonly text: string;
  readonly hasPictures: boolean;
  readonly hasGuessedText: boolean;
}

/** Markup makes the text grow, but only an attack would exceed this. */
const CHARACTERS_MAX = 16 * 1024 * 1024;
/** The original format is declared in the RTF header ([MS-OXRTFEX] §2.2.3.1). */
const HEADER_OCTETS = 4_096;
/** Borders that are less than about 2 mm apart belong to the same column. */
const SAME_EDGE_TWIPS = 110;

/** Throws TnefError. */
export function readRtfBody(rtf: Buffer): RtfBody {
  const origin = detectOrigin(rtf);
  const writer = origin === 'rich' ? new HtmlWriter() : new PlainWriter();
  const reader = new RtfReader(writer);
  writer.colours = reader.colours; // Shared: the reader fills the table before the text that uses it.
  reader.read(rtf);
  const kind = origin === 'text' ? 'text' : 'html';
  return {
    kind,
    text: writer.end(),
    hasPictures: origin === 'rich' && reader.hasPictures,
    hasGuessedText: reader.hasGuessedText,
  };
}

/** The format of the text before it was converted to RTF. */
function detectOrigin(rtf: Buffer): 'html' | 'text' | 'rich' {
  const found = /\\from(html|text)/.exec(rtf.toString('latin1', 0, HEADER_OCTETS))?.[1];
  return found === 'html' || found === 'text' ? found : 'rich';
}

class BoundedStringBuilder {
  readonly #parts: string[] = [];
  #size = 0;

  add(text: string): void {
    this.#size += text.length;
    if (this.#size > CHARACTERS_MAX) throw new TnefError('its message body is too large');
    this.#parts.push(text);
  }

  join(): string {
    return this.#parts.join('');
  }
}

/** Reproduces encapsulated HTML or plain text. */
class PlainWriter implements RtfWriter {
  colours: readonly (string | null)[] = [];
  readonly #out = new BoundedStringBuilder();

  text(text: string): void {
    this.#out.add(text);
  }

  mark(word: string): void {
    if (word === 'par' || word === 'line') this.#out.add('\r\n');
    else if (word === 'tab') this.#out.add('\t');
  }

  link(): void {}
  endLink(): void {}

  end(): string {
    return this.#out.join();
  }
}

interface TableRow {
  readonly cells: readonly string[];
  /** The right edges of the cells. A merged cell is simply a wider one. */
  readonly edges: readonly number[];
}

/** Renders paragraphs, tables, links and character formatting as HTML. */
class HtmlWriter implements RtfWriter {
  colours: readonly (string | null)[] = [];
  readonly #out = new BoundedStringBuilder();
  #line = '';
  #isInTable = false;
  #row: string[] = [];
  #edges: number[] = [];
  #rows: TableRow[] = [];
  #isInLink = false;

  text(text: string, style: RtfStyle): void {
    const { bold, italic, underline, strikethrough, size, colour } = style;
    const rgb = this.colours[colour];
    const declarations = [
      size > 0 ? `font-size:${size / 2}pt` : '',
      colour > 0 && rgb ? `color:${rgb}` : '',
    ].filter((declaration) => declaration !== '');
    let result = escapeHtml(text).replace(/ {2}/g, ' &nbsp;');
    if (strikethrough) result = `<s>${result}</s>`;
    if (underline) result = `<u>${result}</u>`;
    if (italic) result = `<i>${result}</i>`;
    if (bold) result = `<b>${result}</b>`;
    this.#line +=
      declarations.length > 0 ? `<span style="${declarations.join(';')}">${result}</span>` : result;
  }

  mark(word: string, parameter: number | null): void {
    switch (word) {
      case 'trowd':
        this.#edges = [];
        this.#isInTable = true;
        break;
      case 'cellx':
        this.#edges.push(parameter ?? 0);
        break;
      case 'intbl':
      case 'pard':
        this.#isInTable = word === 'intbl';
        break;
      case 'line':
      case 'nestrow':
      case 'column':
        this.#line += '<br>';
        break;
      case 'tab':
      case 'nestcell':
        this.#line += '&emsp;';
        break;
      case 'cell':
        this.#row.push(this.#line);
        this.#line = '';
        break;
      case 'row':
        this.#rows.push({ cells: this.#row, edges: this.#edges.slice(0, this.#row.length) });
        this.#row = [];
        break;
      case 'par':
      case 'sect':
      case 'page':
        if (this.#isInTable) this.#line += '<br>';
        else this.#endLine();
    }
  }

  link(address: string): void {
    // Other schemes could run code in a browser.
    this.#isInLink = /^(?:https?:\/\/|mailto:)/i.test(address);
    if (this.#isInLink) this.#line += `<a href="${escapeHtml(address)}">`;
  }

  endLink(): void {
    if (this.#isInLink) this.#line += '</a>';
    this.#isInLink = false;
  }

  end(): string {
    for (const cell of this.#row) this.#line += `${cell} `;
    if (this.#line !== '') this.#endLine();
    this.#endTable();
    return `<html><body>\r\n${this.#out.join()}</body></html>\r\n`;
  }

  #endTable(): void {
    if (this.#rows.length === 0) return;
    const columnsUpTo = countColumnsByEdge(this.#rows);
    this.#out.add('<table border="1" cellspacing="0" cellpadding="4">\r\n');
    for (const { cells, edges } of this.#rows) {
      const ends = edges.map((edge) => columnsUpTo.get(edge)!);
      const html = cells.map((cell, index) => {
        const span = (ends[index] ?? 0) - (ends[index - 1] ?? 0);
        return `<td${span > 1 ? ` colspan="${span}"` : ''}>${cell}</td>`;
      });
      this.#out.add(`<tr>${html.join('')}</tr>\r\n`);
    }
    this.#out.add('</table>\r\n');
    this.#rows = [];
  }

  #endLine(): void {
    this.#endTable();
    this.#out.add(`<div>${this.#line === '' ? '<br>' : this.#line}</div>\r\n`);
    this.#line = '';
  }
}

/** For each right edge, the number of the table's columns up to it. */
function countColumnsByEdge(rows: readonly TableRow[]): Map<number, number> {
  const grid = [...new Set(rows.flatMap(({ edges }) => edges))].sort((a, b) => a - b);
  const columnsUpTo = new Map<number, number>();
  let columns = 0;
  for (const [index, edge] of grid.entries()) {
    if (index === 0 || edge - grid[index - 1]! > SAME_EDGE_TWIPS) columns += 1;
    columnsUpTo.set(edge, columns);
  }
  return columnsUpTo;
}
