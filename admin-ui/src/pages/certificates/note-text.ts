/** Translates the notes of an import and the reasons why a key is not moved to the HSM. */
import type { TFunction } from 'i18next';
import { type ReasonValue, reasonText } from '#ui/api/reasons.ts';
import english from '../../../../locales/en/admin/key-notes.json' with { type: 'json' };

/** Every `{{placeholder}}` becomes a named group. One at the very end takes the rest of the line. */
function toPattern(template: string): RegExp {
  const escaped = template.replace(/[\\^$.*+?()[\]|]/g, '\\$&');
  const source = escaped.replace(/\{\{(\w+)\}\}$/, '(?<$1>.+)').replace(/\{\{(\w+)\}\}/g, '(?<$1>.+?)');
  return new RegExp(source, 'g');
}

const NOTE_PATTERNS = Object.entries(english.keyNote)
  .toSorted(([, a], [, b]) => b.length - a.length) // A short text may be part of a longer one.
  .map(([name, template]) => ({ name, pattern: toPattern(template) }));

export const noteText = (
  entry: { note: string; noteCode?: ReasonValue | undefined },
  t: TFunction,
): string => (entry.noteCode ? reasonText(entry.noteCode, entry.note, t) : translateSavedNote(entry.note, t));

/** The saved report of a resumed import has only English notes. Known sentences are recognised, and the others stay as they are. */
function translateSavedNote(note: string, t: TFunction): string {
  return NOTE_PATTERNS.reduce(
    (text, { name, pattern }) =>
      text.replace(pattern, (...match) => {
        const values: unknown = match.at(-1);
        return t(`keyNote.${name}`, { replace: typeof values === 'object' ? values : {} });
      }),
    note,
  );
}
