/** Parses and translates the cause of a bounce or a quarantine. */
import type { TFunction } from 'i18next';
import { reasonText } from '#ui/api/reasons.ts';

/** `stored` is a failure code, possibly followed by details such as a virus name, or free text. */
export function parseFailure(stored: string): { code: string; detail: string } {
  const [, code = stored, detail = ''] = /^([a-z-]+)([:,] .*)$/s.exec(stored) ?? [];
  return { code, detail };
}

export function failureText(stored: string, t: TFunction): string {
  const { code, detail } = parseFailure(stored);
  return reasonText({ code: `failure.${code}` }, code, t) + detail;
}
