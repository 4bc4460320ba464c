/**
 * A message's style sheets: rules with simple selectors (tag, class, id and descendants), ordered by specificity.
 *
 * Media queries and pseudo-classes are ignored, and nothing is ever loaded.
 */
import type { HtmlElement } from './html-tree.ts';

export type Declarations = ReadonlyMap<string, string>;

interface Compound {
  readonly tag: string | null;
  readonly id: string | null;
  readonly classes: readonly string[];
}

interface Rule {
  /** The last compound matches the element itself. */
  readonly selector: readonly Compound[];
  readonly specificity: number;
  readonly order: number;
  readonly declarations: Declarations;
}

/** Large newsletters have a few hundred. Rules are indexed by their last compound. */
const RULES_MAX = 1_000;
const CACHED_DECLARATIONS_MAX = 5_000;
const CLASSES_MAX = 20;
const COMPOUNDS_MAX = 6;
const VALUE_CHARS_MAX = 400;
const COMPOUND = /^(\*|[a-z][a-z0-9]*)?((?:[.#][\w-]+)*)$/i;

export class StyleSheet {
  readonly #byKey = new Map<string, Rule[]>();
  readonly #inline = new Map<string, Declarations>();
  #count = 0;

  constructor(sheet: string) {
    const text = sheet.replace(/\/\*[\s\S]*?(?:\*\/|$)|<!--|-->/g, '');
    let offset = 0;
    while (offset < text.length && this.#count < RULES_MAX) {
      const open = text.indexOf('{', offset);
      if (open === -1) break;
      const prelude = text.slice(offset, open).trim();
      const end =
        prelude.startsWith('@') && !/^@(?:font-face|page)/i.test(prelude)
          ? findBlockEnd(text, open)
          : text.indexOf('}', open) + 1;
      const stop = end <= open ? text.length : end;
      // `@import …;` may precede a selector.
      const selectors = prelude.slice(prelude.lastIndexOf(';') + 1);
      if (!selectors.trim().startsWith('@')) this.#add(selectors, text.slice(open + 1, stop - 1));
      offset = stop;
    }
  }

  #add(selectors: string, body: string): void {
    const declarations = parseDeclarations(body);
    for (const text of selectors.split(',')) {
      const selector = parseSelector(text);
      if (selector === null || this.#count >= RULES_MAX) continue;
      this.#count += 1;
      const last = selector.at(-1)!;
      const key = indexKey(last);
      const rules = this.#byKey.get(key) ?? [];
      rules.push({ selector, specificity: specificityOf(selector), order: this.#count, declarations });
      this.#byKey.set(key, rules);
    }
  }

  /** The declarations from the sheets and the `style` attribute, in increasing precedence. */
  matchDeclarations(element: HtmlElement): Declarations[] {
    const classes = classList(element);
    const id = element.attributes.id;
    const keys = [
      element.tag,
      '*',
      ...classes.map((name) => `.${name}`),
      ...(id === undefined ? [] : [`#${id}`]),
    ];
    const rules = keys.flatMap((key) => this.#byKey.get(key) ?? []).filter((rule) => matches(rule, element));
    rules.sort((a, b) => a.specificity - b.specificity || a.order - b.order);
    const found = rules.map((rule) => rule.declarations);
    const { style } = element.attributes;
    if (style !== undefined) found.push(this.#parseInlineStyle(style));
    return found;
  }

  #parseInlineStyle(style: string): Declarations {
    let declarations = this.#inline.get(style);
    if (declarations === undefined) {
      declarations = parseDeclarations(style);
      if (this.#inline.size < CACHED_DECLARATIONS_MAX) this.#inline.set(style, declarations);
    }
    return declarations;
  }
}

const classList = (element: HtmlElement): string[] =>
  element.attributes.class?.split(/\s+/).slice(0, CLASSES_MAX) ?? [];

/** As one number: ids outweigh classes, which outweigh tags. */
const specificityOf = (selector: readonly Compound[]): number =>
  selector.reduce(
    (sum, { tag, id, classes }) =>
      sum + (id === null ? 0 : 10_000) + classes.length * 100 + (tag === null ? 0 : 1),
    0,
  );

/** The most specific part of a compound selector. */
function indexKey({ id, classes, tag }: Compound): string {
  if (id !== null) return `#${id}`;
  return classes[0] !== undefined ? `.${classes[0]}` : (tag ?? '*');
}

/** The position after the brace that closes the one at `open`. */
function findBlockEnd(text: string, open: number): number {
  let depth = 0;
  for (let i = open; i < text.length; i += 1) {
    if (text[i] === '{') depth += 1;
    else if (text[i] === '}' && --depth === 0) return i + 1;
  }
  return text.length;
}

function parseSelector(text: string): Compound[] | null {
  const parts = text.trim().split(/\s*>\s*|\s+/);
  if (parts.length > COMPOUNDS_MAX) return null;
  const compounds = parts.map((part): Compound | null => {
    const match = COMPOUND.exec(part);
    if (match === null || part === '') return null;
    const names = match[2]!.match(/[.#][\w-]+/g) ?? [];
    return {
      tag: match[1] === undefined || match[1] === '*' ? null : match[1].toLowerCase(),
      id: names.find((name) => name.startsWith('#'))?.slice(1) ?? null,
      classes: names.filter((name) => name.startsWith('.')).map((name) => name.slice(1)),
    };
  });
  return compounds.every((compound) => compound !== null) ? compounds : null;
}

/** Child selectors are treated as descendant selectors, which rarely makes a difference in email. */
function matches({ selector }: Rule, element: HtmlElement): boolean {
  if (!matchesCompound(selector.at(-1)!, element)) return false;
  let ancestor: HtmlElement | null = element.parent;
  for (let i = selector.length - 2; i >= 0; i -= 1) {
    while (ancestor !== null && !matchesCompound(selector[i]!, ancestor)) ancestor = ancestor.parent;
    if (ancestor === null) return false;
    ancestor = ancestor.parent;
  }
  return true;
}

function matchesCompound({ tag, id, classes }: Compound, element: HtmlElement): boolean {
  if (tag !== null && tag !== element.tag) return false;
  if (id !== null && id !== element.attributes.id) return false;
  if (classes.length === 0) return true;
  const elementClasses = classList(element);
  return classes.every((name) => elementClasses.includes(name));
}

/** Property names are lower-cased, and the last declaration of each wins. */
function parseDeclarations(body: string): Declarations {
  const found = new Map<string, string>();
  for (const part of body.split(/;(?![^(]*\))/)) {
    const colon = part.indexOf(':');
    if (colon === -1) continue;
    const key = part.slice(0, colon).trim().toLowerCase();
    const value = part
      .slice(colon + 1)
      .replace(/!\s*important/i, '')
      .trim();
    if (key !== '' && value !== '' && value.length <= VALUE_CHARS_MAX) found.set(key, value);
  }
  return found;
}
