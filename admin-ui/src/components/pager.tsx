/** Controls for moving through a long list. */
import { Box, Group, Pagination } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from './buttons.tsx';
import { Hint } from './text.tsx';

interface PagerProps {
  readonly page: number;
  readonly total: number;
  readonly pageRows: number;
  onPage(page: number): void;
}

/** `page` is zero-based; the displayed numbers start at 1. */
export function Pager({ page, total, pageRows, onPage }: PagerProps) {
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
            onChange={(value) => onPage(value - 1)}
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
