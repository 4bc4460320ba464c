/** Selects the period that the charts cover. */
import { useTranslation } from 'react-i18next';
import { SelectField } from './select-field.tsx';

const PERIODS = ['24h', '7d', '30d'] as const;
export type Period = (typeof PERIODS)[number];

export function PeriodSelect({ value, onChange }: { value: Period; onChange(value: Period): void }) {
  const { t } = useTranslation();
  return (
    <SelectField
      aria-label={t('plot.period')}
      data={PERIODS.map((period) => ({ value: period, label: t(`plot.periods.${period}`) }))}
      value={value}
      onChange={onChange}
    />
  );
}
