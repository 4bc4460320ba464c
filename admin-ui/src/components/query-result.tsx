/** Renders a query's state: loading, an error, or its data. */

import { Skeleton, Stack } from '@mantine/core';
import type { UseQueryResult } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { Surface } from './layout.tsx';
import { ErrorNotice } from './notice.tsx';

interface QueryResultProps<T> {
  readonly query: UseQueryResult<T, unknown>;
  readonly children: (data: T) => ReactNode;
}

/** If a refetch fails, the previous data stays visible below the error. */
export function QueryResult<T>({ query, children }: QueryResultProps<T>) {
  if (query.data === undefined)
    return query.error ? <ErrorNotice error={query.error} /> : <LoadingSkeleton />;
  return (
    <>
      <ErrorNotice error={query.error} />
      {children(query.data)}
    </>
  );
}

/** Stands in for a card that is hidden while it has no data, so that a failed load is not mistaken for nothing to show. */
export function LoadFailure({ title, error }: { title: string; error: unknown }) {
  if (!error) return null;
  return (
    <Surface title={title}>
      <ErrorNotice error={error} />
    </Surface>
  );
}

export function LoadingSkeleton() {
  const { t } = useTranslation();
  return (
    <Stack p="md" role="status" aria-label={t('loading')}>
      <Skeleton height={18} width="45%" />
      <Skeleton height={18} width="80%" />
      <Skeleton height={18} width="65%" />
    </Stack>
  );
}
