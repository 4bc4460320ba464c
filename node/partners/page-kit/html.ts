/**
 * An HTML template tag that escapes every value except `Html` instances.
 *
 * Untrusted text (names, subjects, user input) must be placed only between tags or in quoted attributes.
 */
import { escapeHtml } from '#domain/kernel/text/escape-html.ts';

export class Html {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

type Value = string | number | Html | readonly Html[] | null | false;

export function html(strings: TemplateStringsArray, ...values: readonly Value[]): Html {
  let text = strings[0] ?? '';
  for (const [i, value] of values.entries()) text += renderValue(value) + (strings[i + 1] ?? '');
  return new Html(text);
}

function renderValue(value: Value): string {
  if (value === null || value === false) return '';
  if (value instanceof Html) return value.text;
  if (typeof value === 'object') return value.map((fragment) => fragment.text).join('');
  return escapeHtml(String(value));
}
