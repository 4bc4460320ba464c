/** Selects an organisation. Shown only if several share the gateway. */

import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { FieldProps } from './fields.tsx';
import { SelectField } from './select-field.tsx';

/** The value is empty if no organisation is selected. */
interface OrganisationSelectProps extends FieldProps<string> {
  readonly label: string;
  /** The label of the empty choice, which stands for all organisations or for their shared settings. */
  readonly emptyLabel: string;
  /** Show it even if there is only one organisation. */
  readonly alwaysVisible?: boolean;
}

export function OrganisationSelect({ emptyLabel, alwaysVisible, ...field }: OrganisationSelectProps) {
  const { t } = useTranslation();
  const { data = [] } = useQuery(trpc.organisations.list.queryOptions());
  if (data.length < 2 && !alwaysVisible) return null;
  return (
    <SelectField
      {...field}
      maw={alwaysVisible ? undefined : 360}
      data={[
        { value: '', label: emptyLabel },
        ...data.map(({ name }) => ({ value: name, label: organisationName(name, t) })),
      ]}
    />
  );
}

/** The API's name for the organisation that a domain belongs to unless it is assigned to another. */
export const FIRST_ORGANISATION = 'first';

export const organisationName = (name: string, t: TFunction): string =>
  name === FIRST_ORGANISATION ? t('organisation.first') : name;
