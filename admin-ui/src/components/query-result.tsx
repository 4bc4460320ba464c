/** Renders a query's state: loading, an error, or its data. */
import { Skeleton, Stack } from '@mantine/core';
import type { UseQueryResult } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { ErrorNotice } from './notice.tsx';

interface QueryResultProps<T> {
  readonly query: UseQueryResult<T>;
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
