/** The organisations that share this gateway, and the mail domains of each. */

import { Group, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { DomainLink } from '#ui/components/address-link.tsx';
import { AddButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { PageHeader } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { FIRST_ORGANISATION, organisationName } from '#ui/components/organisation-select.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { AssignListDialog } from './assign-list-dialog.tsx';

type Organisation = Awaited<ReturnType<typeof api.organisations.list.query>>[number];

interface PendingAction {
  readonly action: 'add' | 'giveDomain' | 'isolate' | 'remove';
  readonly name: string;
}

export function OrganisationsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.organisations.list.queryOptions());
  const [pending, setPending] = useState<PendingAction | null>(null);
  const getOtherDomains = (name: string): string[] =>
    query.data?.flatMap((row) => (row.name === name ? [] : row.domains)) ?? [];
  const createButtonSpec = (
    action: PendingAction['action'],
    name: string,
    { applies }: { applies: boolean },
  ): RowButtonSpec => ({
    label: t(`organisations.${action}.action`),
    shown: applies && can(`organisations.${action}`),
    dangerous: action === 'remove',
    onClick: () => setPending({ action, name }),
  });
  const names = query.data?.map(({ name }) => name) ?? [];
  const rowButtons = ({ name, needsIsolation }: Organisation): RowButtonSpec[] => [
    createButtonSpec('giveDomain', name, { applies: getOtherDomains(name).length > 0 }),
    {
      label: t('organisations.assignList.action'),
      shown: names.length > 1 && can('organisations.assignList'),
      dialog: (close) => <AssignListDialog owner={name} organisations={names} onClose={close} />,
    },
    createButtonSpec('isolate', name, { applies: needsIsolation }),
    createButtonSpec('remove', name, { applies: name !== FIRST_ORGANISATION }),
  ];
  const addButton = (
    <AddButton onClick={() => setPending({ action: 'add', name: '' })}>
      {t('organisations.add.action')}
    </AddButton>
  );
  const title = t('operators.tab.organisations');
  return (
    <>
      <PageHeader
        title={title}
        lead={t('organisations.lead')}
        actions={can('organisations.add') && addButton}
      />
      <QueryResult query={query}>
        {(rows) => (
          <>
            <IsolationWarnings rows={rows} />
            <DataTable
              name={title}
              rows={rows}
              columns={organisationColumns(rows, t)}
              rowKey={(row) => row.name}
              rowButtons={rowButtons}
            />
          </>
        )}
      </QueryResult>
      {pending && (
        <ActionDialog {...pending} domains={getOtherDomains(pending.name)} onClose={() => setPending(null)} />
      )}
    </>
  );
}

function IsolationWarnings({ rows }: { rows: readonly Organisation[] }) {
  const { t } = useTranslation();
  return (
    <>
      {rows
        .filter((row) => row.domains.length > 0 && row.readElsewhere.length > 0)
        .map((row) => (
          <Notice key={row.name} tone="warn" title={organisationName(row.name, t)}>
            {t('organisations.readElsewhere', { readers: row.readElsewhere.join(', ') })}
          </Notice>
        ))}
      {rows
        .filter((row) => row.needsIsolation)
        .map((row) => (
          <Notice key={row.name} tone="warn" title={organisationName(row.name, t)}>
            {t('organisations.notIsolated')}
          </Notice>
        ))}
    </>
  );
}

const organisationColumns = (rows: readonly Organisation[], t: TFunction): Column<Organisation>[] => [
  { label: t('list.name'), value: (row) => organisationName(row.name, t) },
  {
    label: t('organisations.domains'),
    value: (row) => row.domains.join(', '),
    render: ({ domains }) =>
      domains.length === 0 ? (
        t('organisations.noDomain')
      ) : (
        <Group gap="0 0.75rem">
          {domains.map((domain) => (
            <DomainLink key={domain} domain={domain} />
          ))}
        </Group>
      ),
  },
  {
    label: t('organisation.whoseRules'),
    value: (row) => t(`organisations.${row.ownRules ? 'own' : 'common'}`),
    filter: true,
  },
  { label: t('operators.title'), value: (row) => row.operators.join(', ') },
  {
    label: t('organisations.lists'),
    value: (row) => row.lists.join(', '),
    hidden: rows.every((row) => row.lists.length === 0),
  },
];

interface ActionDialogProps extends PendingAction {
  /** The domains of the other organisations. */
  readonly domains: readonly string[];
  onClose(): void;
}

function ActionDialog({ action, name, domains, onClose }: ActionDialogProps) {
  const { t } = useTranslation();
  /** The new organisation's name, or the domain to assign. */
  const form = useForm({ value: '' });
  const { value } = form.values;
  const confirm = async (reason: string): Promise<void> => {
    if (action === 'add') await api.organisations.add.mutate({ name: value, reason });
    else if (action === 'remove') await api.organisations.remove.mutate({ name, reason });
    else if (action === 'isolate') await api.organisations.isolate.mutate({ name, reason });
    else await api.organisations.giveDomain.mutate({ domain: value, organisation: name, reason });
  };
  return (
    <ReasonDialog
      title={t(`organisations.${action}.action`)}
      explanation={t(`organisations.${action}.text`, { name: organisationName(name, t) })}
      needsReason={action !== 'add'}
      dangerous={action === 'remove' || action === 'isolate'}
      blocked={(action === 'add' || action === 'giveDomain') && value === ''}
      onClose={onClose}
      onConfirm={confirm}
      invalidates={[trpc.organisations.list]}
    >
      {action === 'add' && (
        <TextInput
          label={t('list.name')}
          description={t('organisations.nameHelp')}
          {...form.parsed('value', (text) => text.toLowerCase().replace(/\s/g, '-'))}
          {...INPUTS.organisations.add.name}
          required
          data-autofocus
        />
      )}
      {action === 'giveDomain' && (
        <SelectField
          label={t('list.domain')}
          data={['', ...domains]}
          {...form.field('value')}
          required
          data-autofocus
        />
      )}
    </ReasonDialog>
  );
}
