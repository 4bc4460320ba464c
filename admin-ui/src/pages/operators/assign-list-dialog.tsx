/** Assigns a list of users or groups to the organisation whose rules use it. */

import { Autocomplete } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { organisationName } from '#ui/components/organisation-select.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { useForm } from '#ui/components/use-form.ts';

interface AssignListProps {
  /** The organisation that is selected at first. */
  readonly owner: string;
  readonly organisations: readonly string[];
  onClose(): void;
}

export function AssignListDialog({ owner, organisations, onClose }: AssignListProps) {
  const { t } = useTranslation();
  const form = useForm({ list: '', organisation: owner });
  const { list, organisation } = form.values;
  const { data } = useQuery(trpc.directory.lists.queryOptions());
  return (
    <ReasonDialog
      title={t('organisations.assignList.action')}
      explanation={t('organisations.assignList.text')}
      blocked={list.trim() === ''}
      onClose={onClose}
      onConfirm={(reason) =>
        api.organisations.assignList.mutate({ list, organisation: organisation || null, reason })
      }
      invalidates={[trpc.organisations.list]}
    >
      <Autocomplete
        label={t('organisations.assignList.list')}
        description={t('organisations.assignList.listHelp')}
        data={data?.lists.map(({ name }) => name) ?? []}
        {...form.field('list')}
        required
      />
      <SelectField
        label={t('organisations.owner')}
        data={[
          ...organisations.map((value) => ({ value, label: organisationName(value, t) })),
          { value: 'all', label: t('organisations.assignList.all') },
          { value: '', label: t('organisations.assignList.none') },
        ]}
        {...form.field('organisation')}
      />
    </ReasonDialog>
  );
}
