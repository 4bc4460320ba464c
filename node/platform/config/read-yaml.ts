/** Parses hand-written YAML. Returns the value with line numbers, or errors that name the likely mistake. */
import {
  type Alias,
  type Document,
  isMap,
  isNode,
  isPair,
  isSeq,
  LineCounter,
  parseDocument,
  type Range,
  type Scalar,
  visit,
  type YAMLParseError,
} from 'yaml';
import { checkAmbiguousNumber, checkImplausibleNumber, parseQuantity } from '#domain/kernel/text/quantity.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

export interface YamlProblem {
  /** 1-based. */
  readonly line: number;
  readonly message: string;
}

/** A number that was probably meant differently. */
interface YamlWarning extends YamlProblem {
  /** The key that has this value. */
  readonly key: string;
}

interface ReadOptions {
  /** Reports ambiguous numbers as warnings, for a file that a gateway may already be running with. */
  readonly isLenient?: boolean;
  /** Leaves values such as `50MB` as text. */
  readonly keepUnits?: boolean;
}

type YamlResult =
  | {
      readonly value: unknown;
      readonly warnings: readonly YamlWarning[];
      /** The line of the entry, or of its nearest existing ancestor. */
      getLine(path: readonly PropertyKey[]): number;
    }
  | { readonly problems: readonly YamlProblem[] };

const ALIASES_MAX = 100; // Allows anchors, but not a "billion laughs" expansion.

const TIMER_KEY = /(?:Timeout|Every)Ms$/;
/** Node.js fires a timer of more than 24.8 days after 1 ms, and the SMTP client doubles one of its timeouts. */
const TIMER_MS_MAX = 12 * DAY_MS;

/** Text copied from a web page has no-break spaces in the indentation and after colons, which YAML treats as letters. */
const NBSP_INDENT = /^[ \u00a0]*\u00a0[ \u00a0]*/gm;
const NBSP_AFTER_COLON = /(?<=^[ -]*[\w.]+:)\u00a0+/gm;

/** Normalises line breaks and no-break spaces. */
export function normaliseYaml(text: string): string {
  // YAML 1.2 §5.4: a lone carriage return also ends a line.
  const normalised = text.replace(/\r\n?/g, '\n');
  return normalised
    .replace(NBSP_INDENT, (spaces) => ' '.repeat(spaces.length))
    .replace(NBSP_AFTER_COLON, ' ');
}

export function readYaml(text: string, options: ReadOptions = {}): YamlResult {
  const source = normaliseYaml(text);
  const lines = new LineCounter();
  const document = parseDocument(source, { lineCounter: lines, uniqueKeys: true });
  const lineAt = (offset: number): number => lines.linePos(offset).line;
  if (document.errors.length > 0) return { problems: describeSyntaxErrors(source, document, lineAt) };
  const unresolvedAliases = findUnresolvedAliases(document).map((alias) => ({
    line: lineAt(alias.range?.[0] ?? 0),
    message: quotingAdvice(`*${alias.source}`),
  }));
  if (unresolvedAliases.length > 0) return { problems: unresolvedAliases };
  const { ambiguous, implausible } = readNumbers(document, lineAt, options);
  if (ambiguous.length > 0 && !options.isLenient) return { problems: ambiguous };
  try {
    const value: unknown = document.toJS({ maxAliasCount: ALIASES_MAX });
    const warnings = [...ambiguous, ...implausible].sort((a, b) => a.line - b.line);
    return { value, warnings, getLine: (path) => lineAt(findOffset(document, path)) };
  } catch (error) {
    return { problems: [{ line: 1, message: (error as Error).message }] };
  }
}

function describeSyntaxErrors(
  source: string,
  document: Document,
  lineAt: (offset: number) => number,
): YamlProblem[] {
  // The parser reports a tab as other mistakes, on the lines before and after it.
  const tabLines = findTabIndents(source, document).map(lineAt);
  if (tabLines.length > 0) return tabLines.map((line) => ({ line, message: TAB_INDENT }));
  const found = document.errors.map((error) => {
    const line = lineAt(error.pos[0]);
    return { line, message: describeError(error, source.split('\n')[line - 1] ?? '') };
  });
  // One mistake often causes several errors on its line. The first is the most accurate.
  return found.filter((problem, i) => found.findIndex((first) => first.line === problem.line) === i);
}

/** Why a value was probably meant differently. */
interface Suspicion {
  readonly kind: 'ambiguous' | 'implausible';
  readonly message: string;
}

/** Replaces sizes and durations with their numbers, and finds numbers that are likely to be misread. */
function readNumbers(
  document: Document,
  lineAt: (offset: number) => number,
  { keepUnits }: ReadOptions,
): Record<Suspicion['kind'], YamlWarning[]> {
  const found: Record<Suspicion['kind'], YamlWarning[]> = { ambiguous: [], implausible: [] };
  visit(document, {
    Scalar(role, node, path) {
      if (role === 'key') return;
      const key = String(path.findLast(isPair)?.key ?? '');
      const line = lineAt(node.range?.[0] ?? 0);
      const asWritten = [checkUnquotedColour(node), checkNumber(key, node)];
      if (typeof node.value === 'string' && !keepUnits)
        node.value = parseQuantity(key, node.value.replace(/\s+/g, ' ')) ?? node.value;
      for (const suspicion of [...asWritten, checkTimer(key, node)])
        if (suspicion) found[suspicion.kind].push({ line, key, message: suspicion.message });
    },
  });
  return found;
}

/** In `accent: #0b4f8a`, the value is a comment. */
function checkUnquotedColour({ source, comment }: Scalar): Suspicion | null {
  if (source !== '' || !/^[\da-f]{6}\s*$/i.test(comment ?? '')) return null;
  return { kind: 'ambiguous', message: quotingAdvice(`#${comment?.trim()}`) };
}

function checkNumber(key: string, { value, source }: Scalar): Suspicion | null {
  if (typeof value !== 'number') return null;
  const ambiguity = checkAmbiguousNumber(source ?? '');
  const message = ambiguity ?? checkImplausibleNumber(key, value);
  return message === null ? null : { kind: ambiguity ? 'ambiguous' : 'implausible', message };
}

function checkTimer(key: string, { value }: Scalar): Suspicion | null {
  const isTooLong = TIMER_KEY.test(key) && typeof value === 'number' && value > TIMER_MS_MAX;
  if (!isTooLong) return null;
  return { kind: 'implausible', message: 'too long for a timer, which may expire at once: use 12d at most' };
}

const TAB_INDENT = 'a tab cannot indent a line: use spaces';

/** The offsets of the lines that are indented with a tab. In a block of text, a tab after spaces is content. */
function findTabIndents(source: string, document: Document): number[] {
  const textBlocks: Range[] = [];
  visit(document, {
    Scalar(_role, { type, range }) {
      if (range && (type === 'BLOCK_LITERAL' || type === 'BLOCK_FOLDED')) textBlocks.push(range);
    },
  });
  const isText = (offset: number): boolean =>
    source[offset] === ' ' && textBlocks.some(([start, end]) => start < offset && offset < end);
  return [...source.matchAll(/^ *\t[ \t]*[^\s#]/gm)]
    .map(({ index }) => index)
    .filter((offset) => !isText(offset));
}

const quotingAdvice = (value: string): string =>
  `a value that begins with ${value[0]} must be quoted: "${value}"`;

/** The library's errors name the grammar rule that was broken. These name the mistake. */
function describeError({ code, message }: YAMLParseError, line: string): string {
  const value = /:\s+([^\s,\]}]+)/.exec(line)?.[1] ?? line.trim().replace(/^-\s+/, '');
  switch (code) {
    case 'BAD_ALIAS':
      return quotingAdvice('*');
    case 'BAD_SCALAR_START':
      return quotingAdvice(/[@`%][^\s,\]}]*/.exec(line)?.[0] ?? value);
    case 'TAB_AS_INDENT':
      return TAB_INDENT;
    case 'DUPLICATE_KEY':
      return 'duplicate key; keys must be unique';
    case 'MULTIPLE_DOCS':
      return 'a second document begins here: remove the line ---';
    case 'BAD_DQ_ESCAPE':
      return 'in double quotes \\ begins a special character: write \\\\, or use single quotes';
    case 'MISSING_CHAR':
      return 'a quote or bracket before this line is not closed';
    case 'BAD_INDENT':
      return message.startsWith('Flow')
        ? 'a bracket [ or { before this line is not closed'
        : 'this line is indented differently from its siblings';
    case 'BLOCK_AS_IMPLICIT_KEY':
      return /:\s+\S.*:(?:\s|$)/.test(line)
        ? 'two colons in one line: put the value in quotes, or begin a line of its own below, indented'
        : 'the line below is indented too far';
    case 'MULTILINE_IMPLICIT_KEY':
      return 'a colon and a space are missing between a name and its value';
    default:
      return message.split(/ at line \d+|\n/)[0] ?? '';
  }
}

/** YAML reads `domain: *.example.org` as an alias. */
function findUnresolvedAliases(document: Document): Alias[] {
  const found: Alias[] = [];
  visit(document, {
    Alias(_key, alias) {
      if (alias.resolve(document) === undefined) found.push(alias);
    },
  });
  return found;
}

function findOffset(document: Document, path: readonly PropertyKey[]): number {
  let node: unknown = document.contents;
  let offset = 0;
  for (const step of path) {
    if (isMap(node)) {
      const pair = node.items.find((item) => String(item.key) === String(step));
      if (!pair) break;
      if (isNode(pair.key) && pair.key.range) offset = pair.key.range[0];
      node = pair.value;
    } else if (isSeq(node)) {
      node = node.items[Number(step)];
      if (isNode(node) && node.range) offset = node.range[0];
    } else break;
  }
  return offset;
}
