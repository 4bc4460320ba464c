/** Formats times, numbers and sizes in the current language. */

import { Text, Tooltip } from '@mantine/core';
import i18next from 'i18next';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { VIEWED_AT } from '../api/past.ts';

const STEPS: readonly [Intl.RelativeTimeFormatUnit, number][] = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
];
const RELATIVE_UNTIL_MS = 7 * 86_400_000; // Beyond a week, a date is more useful.
const TICK_MS = 30_000;

export function formatDateTime(atMs: number): string {
  return new Intl.DateTimeFormat(i18next.language, { dateStyle: 'medium', timeStyle: 'medium' }).format(atMs);
}

export function formatDate(atMs: number): string {
  return new Intl.DateTimeFormat(i18next.language, { dateStyle: 'medium' }).format(atMs);
}

function relative(atMs: number, nowMs: number): string {
  const distance = atMs - nowMs;
  if (Math.abs(distance) > RELATIVE_UNTIL_MS) return formatDate(atMs);
  const format = new Intl.RelativeTimeFormat(i18next.language, { numeric: 'auto' });
  for (const [unit, ms] of STEPS) {
    if (Math.abs(distance) >= ms) return format.format(Math.trunc(distance / ms), unit);
  }
  return format.format(0, 'second');
}

/**
 * "3 minutes ago", with the exact time on hover and for screen readers. A past moment shows only the exact time, since
 * "ago" would be ambiguous.
 */
export function RelativeTime({ atMs }: { atMs: number }) {
  useTranslation(); // Re-render when the language changes.
  const [nowMs, setNowMs] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNowMs(Date.now()), TICK_MS);
    return () => clearInterval(timer);
  }, []);
  return (
    <Tooltip label={formatDateTime(atMs)}>
      <time dateTime={new Date(atMs).toISOString()}>
        {VIEWED_AT === null ? relative(atMs, Math.max(nowMs, atMs)) : formatDateTime(atMs)}
      </time>
    </Tooltip>
  );
}

export function formatBytes(bytes: number): string {
  const steps = ['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte'] as const;
  const step = Math.min(steps.length - 1, Math.max(0, Math.floor(Math.log2(Math.max(1, bytes)) / 10)));
  return new Intl.NumberFormat(i18next.language, {
    style: 'unit',
    unit: steps[step],
    unitDisplay: step === 0 ? 'long' : 'short', // The short form of a byte has no plural.
    maximumFractionDigits: step === 0 ? 0 : 1,
  }).format(bytes / 1024 ** step);
}

const DURATIONS: readonly [string, number][] = [
  ['day', 86_400_000_000],
  ['hour', 3_600_000_000],
  ['minute', 60_000_000],
  ['second', 1_000_000],
  ['millisecond', 1_000],
];

export function formatDuration(us: number): string {
  const [unit, size] = DURATIONS.find(([, one]) => us >= one) ?? (['millisecond', 1_000] as const);
  const value = us / size;
  return new Intl.NumberFormat(i18next.language, {
    style: 'unit',
    unit,
    unitDisplay: 'short',
    maximumFractionDigits: value < 10 ? 1 : 0,
  }).format(value);
}

export const formatNumber = (value: number | string): string =>
  Number(value).toLocaleString(i18next.language);

/** The time at the right-hand end of a list row. */
export function RowTime({ atMs }: { atMs: number }) {
  return (
    <Text size="xs" c="dimmed" component="span" style={{ whiteSpace: 'nowrap' }}>
      <RelativeTime atMs={atMs} />
    </Text>
  );
}
