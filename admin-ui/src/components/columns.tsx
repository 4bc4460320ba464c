/** The kinds of table column that recur on many pages. */
import { useTranslation } from 'react-i18next';
import { viewedNowMs } from '#ui/api/past.ts';
import { Time } from './format.tsx';
import type { Column } from './list-view.ts';
import { StatusBadge, type Tone } from './text.tsx';
import { DAY_MS } from './time-units.ts';

const SOON_DAYS = 30;

/** A status, by which the table can be filtered. */
export function badgeColumn<Row>(
  label: string,
  value: (row: Row) => string,
  tone: (row: Row) => Tone,
): Column<Row> {
  return {
    label,
    value,
    filter: true,
    render: (row) => <StatusBadge tone={tone(row)}>{value(row)}</StatusBadge>,
  };
}

/** Shows only the date. The export includes the time. */
export function dateColumn<Row>(label: string, value: (row: Row) => number | null): Column<Row> {
  const render = (row: Row) => {
    const atMs = value(row);
    return atMs !== null && <Time atMs={atMs} dateOnly />;
  };
  return { label, value, isTime: true, render };
}

export const expiresSoon = (atMs: number | null, nowMs = viewedNowMs()): boolean =>
  atMs !== null && atMs < nowMs + SOON_DAYS * DAY_MS;

/** The time until expiry: red once expired, and amber in the last 30 days. */
export function ExpiryBadge({ atMs }: { atMs: number }) {
  const { t } = useTranslation();
  const remainingMs = atMs - viewedNowMs();
  if (remainingMs < 0) return <StatusBadge tone="bad">{t('expiry.expired')}</StatusBadge>;
  return (
    <StatusBadge tone={expiresSoon(atMs) ? 'warn' : 'none'}>
      {remainingMs < DAY_MS
        ? t('expiry.withinDay')
        : t('expiry.inDays', { count: Math.round(remainingMs / DAY_MS) })}
    </StatusBadge>
  );
}
