/** Formats the details of certificates and keys for display. */
import type { TFunction } from 'i18next';
import { formatDate } from '#ui/components/format.tsx';

/** The common name of a distinguished name. Any other text is returned unchanged. */
export const shortName = (name: string): string => /(?:^|,\s*)CN=([^,]+)/.exec(name)?.[1] ?? name;

/** Groups of four digits, which are easy to read out over the telephone. */
export const formatFingerprint = (hex: string): string => hex.replace(/.{4}(?=.)/g, '$& ');

export function formatValidity(fromMs: number, untilMs: number | null, t: TFunction): string {
  const from = formatDate(fromMs);
  return untilMs === null
    ? t('import.validFrom', { from })
    : t('import.valid', { from, until: formatDate(untilMs) });
}
