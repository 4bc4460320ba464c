/** By which column a list is sorted, up or down. */
import { NativeSelect } from '@mantine/core';
import { useTranslation } from 'react-i18next';

interface SortSelectProps {
  readonly columns: readonly { readonly label: string; readonly order?: string }[];
  /** The `order` of a column, with `-` before it for downwards; empty: the list's own. */
  readonly value: string;
  onChange(order: string): void;
}

export function SortSelect({ columns, value, onChange }: SortSelectProps) {
  const { t } = useTranslation();
  const orders = columns.flatMap(({ label, order }) =>
    order === undefined
      ? []
      : [
          { value: order, label: t('list.up', { label }) },
          { value: `-${order}`, label: t('list.down', { label }) },
        ],
  );
  return (
    <NativeSelect
      flex="1 1 140px"
      label={t('list.order')}
      data={[{ value: '', label: t('list.usualOrder') }, ...orders]}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
    />
  );
}
