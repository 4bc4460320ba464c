/** Chooses one mail domain, or `*` for all of them. */
import { Select, type SelectProps } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';

export function DomainSelect(props: SelectProps) {
  const { t } = useTranslation();
  const domains = useQuery(trpc.people.domains.queryOptions()).data?.map(({ domain }) => domain) ?? [];
  return (
    <Select
      label={t('profiles.for')}
      data={[{ value: '*', label: t('profiles.all') }, ...domains]}
      {...props}
    />
  );
}
