/** Selects an organisation. Shown only if several share the gateway. */

import { NativeSelect } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { organisationsQuery } from '../api/queries.ts';

interface OrganisationSelectProps {
  readonly label: string;
  /** The label of the empty choice, which stands for all organisations or for their shared settings. */
  readonly none: string;
  /** Show it even if there is only one organisation. */
  readonly always?: boolean;
  /** Empty if no organisation is selected. */
  readonly value: string;
  onChange(value: string): void;
}

export function OrganisationSelect({ label, none, always, value, onChange }: OrganisationSelectProps) {
  const { t } = useTranslation();
  const { data = [] } = useQuery(organisationsQuery);
  if (data.length < 2 && !always) return null;
  return (
    <NativeSelect
      label={label}
      maw={always ? undefined : 360}
      data={[
        { value: '', label: none },
        ...data.map(({ name }) => ({ value: name, label: organisationName(name, t) })),
      ]}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
    />
  );
}

export const organisationName = (name: string, t: TFunction): string =>
  name === 'first' ? t('organisation.first') : name;
