/**
 * The texts of refusals: a code from `locales/<language>/admin/errors.json` with its parameters, next to the English text that the API and
 * the CLI return. See docs/development/adr/0022-localisation.md.
 */
import {
  type Catalogue,
  type CatalogueCode,
  catalogueEntries,
  createFormatter,
  type Format,
  type Message,
  type Param,
} from '#domain/kernel/text/message.ts';
import clusterCatalogue from '#locales/en/admin/cluster-errors.json' with { type: 'json' };
import catalogue from '#locales/en/admin/errors.json' with { type: 'json' };
import type { Cause, RefusalParams } from './refusal-facts.ts';

export interface RefusalText {
  /** In English. */
  readonly message: string;
  readonly messageCode: Message;
}

export type TextCode = CatalogueCode<typeof catalogue.refused>;

/** The code of a text without placeholders. */
export type PlainTextCode = Exclude<TextCode, keyof RefusalParams>;

export type ParamsArgument<Code extends TextCode> = [Code] extends [keyof RefusalParams]
  ? [params: RefusalParams[Code]]
  : [];

type ParamValue = Cause | number | readonly string[];

// Both are built on first use, because most CLI commands that load this module never need them.
let format: Format<typeof catalogue.refused> | undefined;
let codesByText: ReadonlyMap<string, string> | undefined;

export function refusalText<Code extends TextCode>(
  code: Code,
  ...[values]: ParamsArgument<Code>
): RefusalText {
  format ??= createFormatter(catalogue.refused);
  if (!values) return { message: format(code), messageCode: { code: `refused.${code}` } };
  const englishParams: Record<string, Param> = {};
  const params: Record<string, Param> = {};
  for (const [name, value] of Object.entries<ParamValue>(values)) {
    const isText = typeof value === 'object' && 'message' in value;
    englishParams[name] = isText ? value.message : value;
    params[name] = isText ? (findMessageCode(value) ?? value.message) : value;
  }
  return { message: format(code, englishParams), messageCode: { code: `refused.${code}`, params } };
}

/** Errors from other processes and older gateways carry only English text. It has a code if a catalogue contains exactly that text. */
export function findMessageCode({ message, messageCode }: Exclude<Cause, string>): Message | undefined {
  if (messageCode) return messageCode;
  codesByText ??= new Map(
    [catalogue, clusterCatalogue].flatMap((texts: Catalogue) =>
      catalogueEntries(texts)
        .filter(([, text]) => !text.includes('{{'))
        .map(([code, text]) => [text, code] as const),
    ),
  );
  const code = codesByText.get(message);
  return code === undefined ? undefined : { code };
}

/** For a text that another process or program wrote. Unless it has a code, it is shown as it is in every language. */
export function quotedText(cause: Cause): RefusalText {
  const source = typeof cause === 'string' ? { message: cause } : cause;
  const messageCode = findMessageCode(source);
  const { message } = source;
  return messageCode ? { message, messageCode } : refusalText('general.quoted', { text: message });
}

/** Joins one or more texts with semicolons. Halving keeps the code shallow enough for `JSON.stringify`, however many there are. */
export function joinTexts(texts: readonly RefusalText[]): RefusalText {
  if (texts.length <= 1) return texts[0] ?? quotedText('');
  const half = Math.ceil(texts.length / 2);
  return refusalText('general.sequence', {
    first: joinTexts(texts.slice(0, half)),
    rest: joinTexts(texts.slice(half)),
  });
}
