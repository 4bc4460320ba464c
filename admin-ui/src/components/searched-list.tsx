/** A long list that the gateway searches, sorts and gives in pages; and what it says when it is empty, or nothing in it is found. */
import { Box, Group, Stack } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconSearchOff } from '@tabler/icons-react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { fetchAllPages } from './all-pages.ts';
import { EmptyState } from './empty-state.tsx';
import { ExportButton } from './export-button.tsx';
import type { Column } from './list-view.ts';
import { SortSelect } from './order-choice.tsx';
import { Pager } from './pager.tsx';
import { QueryResult } from './query-result.tsx';
import { SearchField } from './search-field.tsx';
import { Surface } from './surface.tsx';

const DEBOUNCE_MS = 250;
const PAGE_ROWS = 25;

interface PagedListProps<Row> {
  readonly title: string;
  readonly placeholder: string;
  /** Shown when there is nothing at all. */
  readonly empty: ReactNode;
  /** Of its answers, before what is asked for. */
  readonly queryKey: readonly string[];
  fetchPage(request: { search: string; page: number; pageRows: number; order?: string }): Promise<{
    readonly rows: readonly Row[];
    readonly total: number;
  }>;
  readonly columns: readonly Column<Row>[];
  /** With a key. */
  line(row: Row): ReactNode;
}

export function PagedList<Row>(props: PagedListProps<Row>) {
  const { t } = useTranslation();
  const [typed, setTyped] = useState('');
  const [search] = useDebouncedValue(typed, DEBOUNCE_MS);
  const [page, setPage] = useState(0);
  const [order, setOrder] = useState('');
  const criteria = { search, ...(order !== '' && { order }) };
  const query = useQuery({
    queryKey: [...props.queryKey, search, order, page],
    queryFn: () => props.fetchPage({ ...criteria, page, pageRows: PAGE_ROWS }),
    placeholderData: keepPreviousData,
  });
  // The last row of the last page has gone.
  if (page > 0 && !query.isPlaceholderData && query.data?.rows.length === 0) setPage(page - 1);
  return (
    <Stack gap="md">
      <Group gap="sm" align="flex-end">
        <SearchField
          flex="3 1 220px"
          placeholder={props.placeholder}
          value={typed}
          onChange={(value) => {
            setTyped(value);
            setPage(0);
          }}
        />
        <SortSelect
          columns={props.columns}
          value={order}
          onChange={(value) => {
            setOrder(value);
            setPage(0);
          }}
        />
      </Group>
      <QueryResult query={query}>
        {({ rows, total }) => (
          <>
            <Surface title={props.title} flush>
              {rows.map(props.line)}
              {rows.length === 0 &&
                (search === '' ? (
                  props.empty
                ) : (
                  <EmptyState icon={<IconSearchOff />} title={t('nothingFound.title')}>
                    {t('nothingFound.text', { search })}
                  </EmptyState>
                ))}
            </Surface>
            <Group gap="sm">
              <Box flex={1}>
                <Pager page={page} total={total} pageRows={PAGE_ROWS} onPage={setPage} />
              </Box>
              {total > 0 && (
                <ExportButton
                  name={props.title}
                  columns={props.columns}
                  rows={() => fetchAllPages((part) => props.fetchPage({ ...criteria, ...part }))}
                />
              )}
            </Group>
          </>
        )}
      </QueryResult>
    </Stack>
  );
}
