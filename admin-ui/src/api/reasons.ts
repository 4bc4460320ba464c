/** Translates the server's reason codes with the catalogue that the server itself uses (`reasons.json`). */
import type { TFunction } from 'i18next';

/** The server's `Reason`, with the lists that may appear among its parameters. */
export type Value =
  | string
  | number
  | readonly Value[]
  | { readonly code: string; readonly params?: Readonly<Record<string, Value>> };

/** `english` is shown if there is no code (an earlier version wrote the record) or the code is unknown (a later one did). */
export function reasonText(value: Value | undefined, english: string, t: TFunction): string {
  let isKnown = true;
  const format = (part: Value): string => {
    if (typeof part !== 'object') return String(part);
    if (!('code' in part)) return part.map(format).join(', ');
    // Filled in a single pass, so that placeholders inside a value (a rule name) are never expanded.
    const template = t(part.code, { defaultValue: '', skipInterpolation: true });
    if (template === '') isKnown = false;
    return template.replace(/\{\{(\w+)\}\}/g, (_, name: string) => format(part.params?.[name] ?? ''));
  };
  const text = value === undefined ? english : format(value);
  return isKnown ? text : english;
}

/** An error or a warning about a rule set. */
export const problemText = (
  { message, messageCode }: { message: string; messageCode?: Value },
  t: TFunction,
): string => reasonText(messageCode, message, t);

/** The outcome of a dry run, replay or draft comparison. */
export function resultText(
  { result, resultCode }: { result: string; resultCode?: Value },
  t: TFunction,
): string {
  return capitalised(reasonText(resultCode, result, t));
}

export const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Why a message was stopped. `stored` is a failure code, possibly followed by details such as a virus name, or free text. */
export function failureText(stored: string, t: TFunction): string {
  const [, code = stored, detail = ''] = /^([a-z-]+)([:,] .*)$/s.exec(stored) ?? [];
  return reasonText({ code: `failure.${code}` }, code, t) + detail;
}
