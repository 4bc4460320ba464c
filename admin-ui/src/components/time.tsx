/** Times and sizes in the reader's language. */

import { Tooltip } from '@mantine/core';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { AT } from '../api/past.ts';

const STEPS: readonly [Intl.RelativeTimeFormatUnit, number][] = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
];
const RELATIVE_UNTIL_MS = 7 * 86_400_000; // Beyond a week a date says more.
const TICK_MS = 30_000;

export function formatDateTime(atMs: number, language: string): string {
  return new Intl.DateTimeFormat(language, { dateStyle: 'medium', timeStyle: 'medium' }).format(atMs);
}

export function formatDate(atMs: number, language: string): string {
  return new Intl.DateTimeFormat(language, { dateStyle: 'medium' }).format(atMs);
}

function relative(atMs: number, nowMs: number, language: string): string {
  const distance = atMs - nowMs;
  if (Math.abs(distance) > RELATIVE_UNTIL_MS) return formatDate(atMs, language);
  const format = new Intl.RelativeTimeFormat(language, { numeric: 'auto' });
  for (const [unit, ms] of STEPS) {
    if (Math.abs(distance) >= ms) return format.format(Math.trunc(distance / ms), unit);
  }
  return format.format(0, 'second');
}

/** "3 minutes ago", the exact time on hover and for screen readers. At a past moment "ago" could be read in two ways. */
export function RelativeTime({ atMs }: { atMs: number }) {
  const { i18n } = useTranslation();
  const [nowMs, setNowMs] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNowMs(Date.now()), TICK_MS);
    return () => clearInterval(timer);
  }, []);
  return (
    <Tooltip label={formatDateTime(atMs, i18n.language)}>
      <time dateTime={new Date(atMs).toISOString()}>
        {AT === null
          ? relative(atMs, Math.max(nowMs, atMs), i18n.language)
          : formatDateTime(atMs, i18n.language)}
      </time>
    </Tooltip>
  );
}

export function formatBytes(bytes: number, language: string): string {
  const steps = ['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte'] as const;
  const step = Math.min(steps.length - 1, Math.max(0, Math.floor(Math.log2(Math.max(1, bytes)) / 10)));
  return new Intl.NumberFormat(language, {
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

export function formatDuration(us: number, language: string): string {
  const [unit, size] = DURATIONS.find(([, one]) => us >= one) ?? (['millisecond', 1_000] as const);
  const value = us / size;
  return new Intl.NumberFormat(language, {
    style: 'unit',
    unit,
    unitDisplay: 'short',
    maximumFractionDigits: value < 10 ? 1 : 0,
  }).format(value);
}
