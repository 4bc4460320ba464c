/** A line diff of a draft against the published rule set. */

import { VisuallyHidden } from '@mantine/core';
import { useMemo } from 'react';
import { useTranslation } from 'react-i18next';
import { Notice } from '#ui/components/notice.tsx';
import { type DiffLine, diffLines } from './diff-lines.ts';

const SIGNS: Record<DiffLine['kind'], string> = { same: ' ', added: '+', removed: '−' };
const CONTEXT_LINES = 3;

/** Keeps only the changed lines and their context. */
function changesWithContext(lines: readonly DiffLine[]): (DiffLine & { number: number })[] {
  const isNearChange = (number: number): boolean =>
    lines
      .slice(Math.max(0, number - CONTEXT_LINES), number + CONTEXT_LINES + 1)
      .some(({ kind }) => kind !== 'same');
  return lines.map((line, number) => ({ ...line, number })).filter(({ number }) => isNearChange(number));
}

export function DraftDiff({ before, after }: { before: string; after: string }) {
  const { t } = useTranslation();
  const lines = useMemo(() => changesWithContext(diffLines(before, after)), [before, after]);
  if (lines.length === 0) return <Notice tone="calm">{t('rules.noDifference')}</Notice>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: an area that scrolls must be reachable with the keyboard.
    <section className="sg-surface sg-difference" aria-label={t('rules.difference')} tabIndex={0}>
      {lines.map((line, index) => (
        <div key={line.number}>
          {index > 0 && lines[index - 1]!.number < line.number - 1 && <hr />}
          <div data-kind={line.kind}>
            <span aria-hidden>{SIGNS[line.kind]} </span>
            {line.kind !== 'same' && <VisuallyHidden>{t(`rules.line.${line.kind}`)} </VisuallyHidden>}
            {line.text}
          </div>
        </div>
      ))}
    </section>
  );
}
