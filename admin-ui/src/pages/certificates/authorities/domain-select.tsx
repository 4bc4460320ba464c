/** Chooses one mail domain, or `*` for all of them. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { FieldProps } from '#ui/components/fields.tsx';
import { SelectField } from '#ui/components/select-field.tsx';

export function DomainSelect(props: FieldProps<string> & { readonly disabled?: boolean }) {
  const { t } = useTranslation();
  const domains = useQuery(trpc.people.domains.queryOptions()).data?.map(({ domain }) => domain) ?? [];
  // The selected domain may have been removed since.
  const names = [...new Set(['*', ...domains, props.value])];
  return (
    <SelectField
      label={t('profiles.for')}
      data={names.map((value) => ({ value, label: value === '*' ? t('profiles.all') : value }))}
      {...props}
    />
  );
}
