/** The controls around a table: its search field and filters, the notice that nothing matches, and paging. */

import { Box, Group, Pagination } from '@mantine/core';
import { IconSearchOff } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from './buttons.tsx';
import { type FieldProps, SearchField } from './fields.tsx';
import { EmptyState } from './layout.tsx';
import { SelectField } from './select-field.tsx';
import { Hint } from './text.tsx';

/** The search field in a table's toolbar. */
export function TableSearch({ placeholder, ...field }: FieldProps<string> & { placeholder?: string }) {
  const { t } = useTranslation();
  return (
    <SearchField
      {...field}
      size="xs"
      flex="1 1 200px"
      maw={420}
      label={undefined}
      aria-label={t('search')}
      placeholder={placeholder ?? t('search')}
    />
  );
}

interface TableFilterProps extends FieldProps<string> {
  readonly label: string;
  readonly choices: readonly { readonly value: string; readonly label: string }[];
}

/** A filter in a table's toolbar. The empty value stands for all rows. */
export function TableFilter({ label, choices, ...field }: TableFilterProps) {
  const { t } = useTranslation();
  const data = [{ value: '', label: t('list.all') }, ...choices].map((choice) => ({
    value: choice.value,
    label: `${label}: ${choice.label}`,
  }));
  return <SelectField {...field} size="xs" maw={240} aria-label={label} data={data} />;
}

export function NoResults() {
  const { t } = useTranslation();
  return (
    <EmptyState icon={<IconSearchOff />} title={t('nothingFound.title')}>
      {t('list.nothingFits')}
    </EmptyState>
  );
}

interface PagerProps {
  readonly page: number;
  readonly total: number;
  readonly pageRows: number;
  onPageChange(page: number): void;
}

/** Moves through a long list. `page` is zero-based; the displayed numbers start at 1. */
export function Pager({ page, total, pageRows, onPageChange }: PagerProps) {
  const { t } = useTranslation();
  const pages = Math.ceil(total / pageRows);
  return (
    <Box flex={1}>
      <Group justify="space-between" gap="sm">
        <Hint aria-live="polite">{t('pager.total', { count: total })}</Hint>
        {pages > 1 && (
          <Pagination
            size="sm"
            total={pages}
            value={page + 1}
            onChange={(value) => onPageChange(value - 1)}
            getControlProps={(control) => ({ 'aria-label': t(`pager.${control}`) })}
          />
        )}
      </Group>
    </Box>
  );
}

interface MoreButtonProps {
  readonly label: string;
  readonly query: {
    readonly hasNextPage: boolean;
    readonly isFetchingNextPage: boolean;
    fetchNextPage(): Promise<unknown>;
  };
}

/** Loads more rows of an infinite list. Hidden once all are loaded. */
export function MoreButton({ label, query }: MoreButtonProps) {
  if (!query.hasNextPage) return null;
  return (
    <Group justify="center">
      <SecondaryButton loading={query.isFetchingNextPage} onClick={() => void query.fetchNextPage()}>
        {label}
      </SecondaryButton>
    </Group>
  );
}
