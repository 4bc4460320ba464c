/** Formats times, numbers and sizes for the current language and the browser's region. */

import i18next from 'i18next';
import { useTranslation } from 'react-i18next';
import { regionalLocale } from './regional-locale.ts';
import { timeZone } from './time-zone.ts';

export const locale = (): string => regionalLocale(i18next.language, navigator.language);

/** Creating a format takes far longer than using it, and a table formats hundreds of times. */
const dateFormats = new Map<string, Intl.DateTimeFormat>();

/** Formats a time in the UI's locale and the gateway's time zone. */
export function formatTime(atMs: number, options: Intl.DateTimeFormatOptions): string {
  const key = JSON.stringify([i18next.language, timeZone(), options]);
  const format =
    dateFormats.get(key) ?? new Intl.DateTimeFormat(locale(), { timeZone: timeZone(), ...options });
  dateFormats.set(key, format);
  return format.format(atMs);
}

export const formatDateTime = (atMs: number): string =>
  formatTime(atMs, { dateStyle: 'medium', timeStyle: 'medium' });

export const formatDate = (atMs: number): string => formatTime(atMs, { dateStyle: 'medium' });

/** An exact time, or only its date. */
export function Time({ atMs, dateOnly = false }: { atMs: number; dateOnly?: boolean }) {
  useTranslation(); // Re-render when the language changes.
  return (
    <time dateTime={new Date(atMs).toISOString()}>{(dateOnly ? formatDate : formatDateTime)(atMs)}</time>
  );
}

export function formatBytes(bytes: number): string {
  const units = ['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte'] as const;
  const exponent = Math.max(
    0,
    units.findLastIndex((_, power) => bytes >= 1024 ** power),
  );
  return new Intl.NumberFormat(locale(), {
    style: 'unit',
    unit: units[exponent],
    unitDisplay: exponent === 0 ? 'long' : 'short', // The short form of a byte has no plural.
    maximumFractionDigits: exponent === 0 ? 0 : 1,
  }).format(bytes / 1024 ** exponent);
}

const SMALLEST_UNIT = ['millisecond', 1_000] as const;
const MICROSECONDS_PER_UNIT: readonly (readonly [string, number])[] = [
  ['day', 86_400_000_000],
  ['hour', 3_600_000_000],
  ['minute', 60_000_000],
  ['second', 1_000_000],
  SMALLEST_UNIT,
];

export function formatDuration(microseconds: number): string {
  const [unit, size] = MICROSECONDS_PER_UNIT.find(([, unitUs]) => microseconds >= unitUs) ?? SMALLEST_UNIT;
  const value = microseconds / size;
  return new Intl.NumberFormat(locale(), {
    style: 'unit',
    unit,
    unitDisplay: 'short',
    maximumFractionDigits: value < 10 ? 1 : 0,
  }).format(value);
}

export const formatDurationMs = (ms: number): string => formatDuration(ms * 1_000);

export const formatNumber = (value: number | string): string => Number(value).toLocaleString(locale());
