/**
 * The CSS that disarmed HTML keeps: fonts, colours, borders and spacing. Nothing that loads a resource, and nothing that
 * positions or removes an element.
 *
 * Style sheets are applied to the elements they select. A sheet in the output would also style the other parts of the message
 * in a client that shows them as one page.
 */

type Declarations = Map<string, string>;

const PROPERTY = new RegExp(
  '^(?:color|background(?:-color)?|font(?:-(?:family|size|style|variant|weight))?|line-height|(?:letter|word)-spacing' +
    '|text-(?:align|indent|transform|decoration(?:-(?:line|color|style))?)|vertical-align|white-space|direction' +
    '|list-style(?:-(?:type|position))?|(?:margin|padding)(?:-(?:top|right|bottom|left))?|(?:min-|max-)?width|height' +
    '|border(?:-(?:top|right|bottom|left))?(?:-(?:color|style|width))?|border-(?:collapse|spacing|radius)|table-layout)$',
);
const VALUE_CHARACTERS_MAX = 300;
/** The only functions and strings that a value may contain. */
const COLOUR_OR_FONT = /\b(?:rgb|hsl)a?\([\d\s.,%/]*\)|'[\p{L}\d .-]*'/giu;

/** A negative length could move an element over the gateway's notice. */
export function isSafeValue(value: string): boolean {
  if (value === '' || value.length > VALUE_CHARACTERS_MAX) return false;
  const rest = value.replace(COLOUR_OR_FONT, ' ');
  return /^[\p{L}\d #%.,/-]*$/u.test(rest) && !/(?<!\p{L})-[\d.]|\d\p{L}*-[\d.]/u.test(rest);
}

const stripComments = (css: string): string => css.replace(/\/\*[\s\S]*?(?:\*\/|$)|<!--|-->/g, ' ');

function parseSafeDeclarations(css: string): Declarations {
  const declarations: Declarations = new Map();
  for (const declaration of css.replace(/url\([^()]*\)|!\s?important/gi, ' ').split(';')) {
    const colon = declaration.indexOf(':');
    const name = declaration.slice(0, Math.max(0, colon)).trim().toLowerCase();
    const value = declaration
      .slice(colon + 1)
      .replaceAll('"', "'")
      .replace(/\s+/g, ' ')
      .trim();
    if (PROPERTY.test(name) && isSafeValue(value)) override(declarations, [[name, value]]);
  }
  return declarations;
}

/** Later declarations move to the end, because the order decides between `margin` and `margin-left`. */
function override(declarations: Declarations, later: Iterable<readonly [string, string]>): void {
  for (const [name, value] of later) {
    declarations.delete(name);
    declarations.set(name, value);
  }
}

/** `p`, `.note`, `p.note` or `#total`. */
const SIMPLE_SELECTOR = /^(?:[a-z][a-z0-9]*|[a-z0-9]*\.[\w-]+|#[\w-]+)$/;
const SELECTORS_MAX = 5_000;
const CLASSES_MAX = 10;

export class SafeStyles {
  readonly #rules = new Map<string, Declarations>();
  #selectors = 0;
  /** How many characters style sheets may still add to the output. */
  #budget: number;

  constructor(budget: number) {
    this.#budget = budget;
  }

  /** Adds the top-level rules with simple selectors. */
  addSheet(sheet: string): void {
    const css = stripComments(sheet);
    let depth = 0;
    let from = 0;
    let selectors = '';
    for (const { 0: brace, index } of css.matchAll(/[{}]/g)) {
      const before = css.slice(from, index);
      from = index + 1;
      if (brace === '{' && depth === 0) selectors = before.slice(before.lastIndexOf(';') + 1);
      if (brace === '}' && depth === 1) this.#addRule(selectors, parseSafeDeclarations(before));
      depth = Math.max(0, depth + (brace === '{' ? 1 : -1));
    }
  }

  #addRule(selectors: string, declarations: Declarations): void {
    for (const rawSelector of selectors.split(',')) {
      const selector = rawSelector.trim().toLowerCase();
      if (!SIMPLE_SELECTOR.test(selector) || this.#selectors >= SELECTORS_MAX) continue;
      this.#selectors += 1;
      const rule = this.#rules.get(selector) ?? new Map<string, string>();
      override(rule, declarations);
      this.#rules.set(selector, rule);
    }
  }

  /** The value for the element's `style` attribute; empty when it has no style. */
  computeStyle(element: string, attributes: ReadonlyMap<string, string>): string {
    const style: Declarations = new Map();
    if (this.#rules.size > 0 && this.#budget > 0) {
      const classes = (attributes.get('class') ?? '').toLowerCase().split(/\s+/, CLASSES_MAX);
      const selectors = [
        element,
        ...classes.map((name) => `.${name}`),
        ...classes.map((name) => `${element}.${name}`),
        `#${attributes.get('id')?.toLowerCase() ?? ''}`,
      ];
      for (const rule of selectors.flatMap((selector) => this.#rules.get(selector) ?? [])) {
        override(style, rule);
        for (const [name, value] of rule) this.#budget -= name.length + value.length;
      }
    }
    const inlineStyle = attributes.get('style');
    if (inlineStyle !== undefined) override(style, parseSafeDeclarations(stripComments(inlineStyle)));
    return [...style].map(([name, value]) => `${name}:${value}`).join(';');
  }
}
