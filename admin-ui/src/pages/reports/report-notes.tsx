/** Percentages and data gap notices, shared by the overview and the monthly report. */

import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { formatDateTime, locale } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';

export type Summary = Awaited<ReturnType<typeof api.reports.summary.query>>;
export type Counts = Summary['outgoing'];

/** Rounds down, so that 100 means every message. Null if there are none. */
export const percentEncrypted = ({ encrypted, total }: Counts): number | null =>
  total === 0 ? null : Math.floor((1000 * encrypted) / total) / 10;

export function formatShare(counts: Counts): string {
  const percent = percentEncrypted(counts);
  if (percent === null) return '–';
  return (percent / 100).toLocaleString(locale(), { style: 'percent', maximumFractionDigits: 1 });
}

export const describeGaps = (gaps: Summary['gaps'], t: TFunction): string[] =>
  gaps.map(({ kind, gateway, fromMs, untilMs }) =>
    t(`counts.gap.${kind}`, { gateway, from: formatDateTime(fromMs), until: formatDateTime(untilMs) }),
  );

export function GapNotice({ gaps }: Pick<Summary, 'gaps'>) {
  const { t } = useTranslation();
  if (gaps.length === 0) return null;
  return (
    <Notice tone="warn" title={t('counts.incomplete')}>
      {describeGaps(gaps, t).join(' ')}
    </Notice>
  );
}
