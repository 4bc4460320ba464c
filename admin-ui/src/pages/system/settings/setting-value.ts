/** Formats the value of a setting with its unit, which is the suffix of its name. */

import type { TFunction } from 'i18next';
import { formatBytes, formatDurationMs } from '#ui/components/format.tsx';
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from '#ui/components/time-units.ts';

const UNITS = {
  size: [
    ['GB', 1024 ** 3],
    ['MB', 1024 ** 2],
    ['KB', 1024],
    ['B', 1],
  ],
  duration: [
    ['d', DAY_MS],
    ['h', HOUR_MS],
    ['m', MINUTE_MS],
    ['s', SECOND_MS],
    ['ms', 1],
  ],
} as const;

export function getDimension(name: string): keyof typeof UNITS | null {
  if (/Bytes(?:Max|Min)?$/.test(name)) return 'size';
  return name.endsWith('Ms') ? 'duration' : null;
}

/** Rewrites the bare numbers in a setting's YAML, such as 104857600 to 100MB. */
export function withUnits(name: string, yaml: string): string {
  const dimension = getDimension(name);
  if (dimension === null) return yaml;
  return yaml.replace(/(?<=^|^- )[1-9]\d*$/gm, (digits) => {
    const [unit, size] = UNITS[dimension].find(([, factor]) => Number(digits) % factor === 0) ?? ['', 1];
    return `${Number(digits) / size}${unit}`;
  });
}

function formatAmount(name: string, amount: number): string {
  if (getDimension(name) === 'size') return formatBytes(amount);
  if (name.endsWith('Mb')) return formatBytes(amount * 1024 ** 2);
  if (amount > 0 && getDimension(name) === 'duration') return formatDurationMs(amount);
  return amount > 0 && name.endsWith('Days') ? formatDurationMs(amount * DAY_MS) : String(amount);
}

/** One line for a table. A list of records is only counted. */
export function formatSetting(t: TFunction, name: string, value: unknown): string {
  if (typeof value === 'number') return formatAmount(name, value);
  if (typeof value === 'boolean') return t(value ? 'settings.on' : 'settings.off');
  if (typeof value !== 'object' || value === null) return String(value ?? '');
  if (!Array.isArray(value)) {
    const fields = Object.entries(value).map(([key, part]) => `${key}: ${formatSetting(t, key, part)}`);
    return fields.length > 0 ? fields.join(', ') : t('settings.on');
  }
  if (value.some((item) => typeof item === 'object')) return t('settings.rows', { count: value.length });
  return value.map((item) => formatSetting(t, name, item)).join(', ');
}
