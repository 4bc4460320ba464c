/**
 * Formats messages from the catalogues in `locales/`, for the server and the CLI. The files are in i18next's JSON format, of which
 * this supports nested keys, `{{name}}` placeholders and the plural suffixes `_one` and `_other`. Pure.
 */
import type { Language } from '../language.ts';

/** A nested message is formatted from the same catalogue. A list is joined with commas. */
export type Param = string | number | Message | readonly (string | Message)[];
export type Params = Readonly<Record<string, Param>>;

/** A text in no particular language: the dotted key of a catalogue entry, and the values for its placeholders. */
export interface Message<Code extends string = string> {
  readonly code: Code;
  readonly params?: Params;
}

export interface Catalogue {
  readonly [key: string]: string | Catalogue;
}

/** The codes that a catalogue defines: its dotted keys, without plural suffixes. */
export type CatalogueCode<C> = {
  [K in keyof C & string]: C[K] extends string
    ? K extends `${infer Stem}_${'one' | 'other'}`
      ? Stem
      : K
    : `${K}.${CatalogueCode<C[K]>}`;
}[keyof C & string];

export type Format<C> = (code: CatalogueCode<C>, params?: Params) => string;

const PLACEHOLDER = /\{\{(\w+)\}\}/g;

/**
 * Returns the function that formats this catalogue's messages. The parameter `count` selects the plural form.
 *
 * Values are inserted in a single pass, so placeholders inside a value (a subject, a rule name) are never expanded. A placeholder
 * without a value stays as it is, and an unknown code (from another version) is returned as the text.
 */
export function createFormatter<C extends Catalogue>(catalogue: C, language: Language = 'en'): Format<C> {
  const templates = new Map(catalogueEntries(catalogue));

  function format(code: string, params?: Params): string {
    const count = params?.count;
    const plural = typeof count === 'number' ? templates.get(`${code}_${pluralForm(count, language)}`) : null;
    const template = plural ?? templates.get(code) ?? code;
    if (!params) return template;
    return template.replace(PLACEHOLDER, (placeholder, name: string) =>
      Object.hasOwn(params, name) ? formatParam(params[name] as Param) : placeholder,
    );
  }

  function formatParam(value: Param): string {
    if (typeof value !== 'object') return String(value);
    return 'code' in value ? format(value.code, value.params) : value.map(formatParam).join(', ');
  }

  return format;
}

/** The formatter for each language, built on first use. The types require every catalogue to have the English one's keys. */
export function createTranslator<C extends Catalogue>(
  catalogues: { readonly en: C } & Readonly<Record<Language, NoInfer<C>>>,
): (language: Language) => Format<C> {
  const formatters: Partial<Record<Language, Format<C>>> = {};
  return (language) => (formatters[language] ??= createFormatter<C>(catalogues[language], language));
}

export function catalogueEntries(catalogue: Catalogue, prefix = ''): [code: string, template: string][] {
  return Object.entries(catalogue).flatMap(([key, value]) =>
    typeof value === 'string' ? [[prefix + key, value]] : catalogueEntries(value, `${prefix}${key}.`),
  );
}

/** The CLDR rules of our languages. `Intl.PluralRules` would load ICU data into every process. */
const pluralForm = (count: number, language: Language): 'one' | 'other' =>
  (language === 'fr' ? count < 2 : count === 1) ? 'one' : 'other';
