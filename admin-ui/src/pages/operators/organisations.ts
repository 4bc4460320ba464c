/** Organisations as the pages about operators ask for them and name them. */
import type { TFunction } from 'i18next';
import { api } from '../../api/client.ts';

export const organisationsQuery = {
  queryKey: ['organisations'],
  queryFn: () => api.organisations.list.query(),
};

export const organisationText = (name: string, t: TFunction): string =>
  name === 'first' ? t('organisation.first') : name;
