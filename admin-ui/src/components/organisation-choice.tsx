/** Which organisation: asked only where several share the gateway. */
import { NativeSelect } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../api/client.ts';

interface OrganisationSelectProps {
  readonly label: string;
  /** What is chosen where none is: all of them, or what they have in common. */
  readonly none: string;
  /** Empty: none. */
  readonly value: string;
  onChange(value: string): void;
}

export function OrganisationSelect({ label, none, value, onChange }: OrganisationSelectProps) {
  const { t } = useTranslation();
  const { data = [] } = useQuery({
    queryKey: ['organisations'],
    queryFn: () => api.organisations.list.query(),
  });
  if (data.length < 2) return null;
  const nameOf = (name: string): string => (name === 'first' ? t('organisation.first') : name);
  return (
    <NativeSelect
      label={label}
      maw={360}
      data={[{ value: '', label: none }, ...data.map(({ name }) => ({ value: name, label: nameOf(name) }))]}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
    />
  );
}
