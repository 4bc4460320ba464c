/**
 * Translates the notes of an import and the reasons why a key is not moved to the HSM. The API and saved import reports have
 * them only in English, so each sentence is recognised by its English text. Unknown sentences stay as they are.
 */
import type { TFunction } from 'i18next';
import english from '../../../../locales/en/admin/key-notes.json' with { type: 'json' };

const SENTENCES = Object.entries(english.keyNote)
  .toSorted(([, a], [, b]) => b.length - a.length) // A short text may be part of a longer one.
  .map(([name, text]) => {
    const literal = text.replace(/[\\^$.*+?()[\]|]/g, '\\$&');
    return {
      name,
      pattern: new RegExp(
        literal.replace(/\{\{(\w+)\}\}$/, '(?<$1>.+)').replace(/\{\{(\w+)\}\}/g, '(?<$1>.+?)'),
        'g',
      ),
    };
  });

export function noteText(note: string, t: TFunction): string {
  return SENTENCES.reduce(
    (text, { name, pattern }) =>
      text.replace(pattern, (...match) => {
        const values: unknown = match.at(-1);
        return t(`keyNote.${name}`, { replace: typeof values === 'object' ? values : {} });
      }),
    note,
  );
}
