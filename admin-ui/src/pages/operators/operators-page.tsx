/** The gateway's operators and their roles. */

import { Button } from '@mantine/core';
import { IconBuilding, IconKey, IconUserCheck, IconUserOff, IconUserShield } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { OperatorRow } from '#ui/api/types.ts';
import { HistoryLink } from '#ui/auth/history-link.tsx';
import { useCan } from '#ui/auth/use-session.ts';
import { badgeColumn } from '#ui/components/columns.tsx';
import { PageHeader } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { organisationName } from '#ui/components/organisation-select.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { RowMenu } from '#ui/components/row-menu.tsx';
import { CreateOperatorDialog, type OperatorChange, OperatorDialog } from './operator-dialogs.tsx';
import { RoleReview } from './role-review.tsx';

const formatRoles = ({ roles, ownRoles = [] }: OperatorRow, t: TFunction): string =>
  [...roles.map((role) => t(`role.${role}`)), ...ownRoles].join(', ');

const isPasswordExpired = ({ passwordExpiresAtMs = Infinity }: { passwordExpiresAtMs?: number }): boolean =>
  passwordExpiresAtMs <= Date.now();

function getAccountStatus(operator: OperatorRow) {
  if (!operator.enabled) return { labelKey: 'operators.disabled', tone: 'none' } as const;
  if (isPasswordExpired(operator)) return { labelKey: 'operators.passwordExpired', tone: 'warn' } as const;
  return { labelKey: 'operators.enabled', tone: 'good' } as const;
}

export function OperatorsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [creating, setCreating] = useState(false);
  const [change, setChange] = useState<OperatorChange | null>(null);
  const query = useQuery(trpc.operators.list.queryOptions());
  return (
    <>
      <PageHeader
        title={t('operators.title')}
        lead={t('operators.lead')}
        actions={
          can('operators.create') && (
            <Button leftSection={<IconUserShield size={16} aria-hidden />} onClick={() => setCreating(true)}>
              {t('operators.create')}
            </Button>
          )
        }
      />
      <RoleReview />
      <QueryResult query={query}>
        {(operators) => (
          <DataTable<OperatorRow>
            name={t('operators.title')}
            rows={operators}
            columns={[
              { label: t('operators.id'), value: (row) => row.id },
              { label: t('operators.name'), value: (row) => row.name },
              { label: t('operators.roles'), value: (row) => formatRoles(row, t), filter: true },
              {
                label: t('organisations.owner'),
                value: (row) => row.organisation && organisationName(row.organisation, t),
                hidden: operators.every((row) => row.organisation === null),
              },
              badgeColumn(
                t('list.state'),
                (row) => t(getAccountStatus(row).labelKey),
                (row) => getAccountStatus(row).tone,
              ),
            ]}
            rowKey={(row) => row.id}
            rowActions={(operator) => (
              <>
                <HistoryLink of="operator" id={operator.id} />
                {can('operators.setRoles') && <OperatorMenu operator={operator} onChange={setChange} />}
              </>
            )}
          />
        )}
      </QueryResult>
      <CreateOperatorDialog opened={creating} onClose={() => setCreating(false)} />
      <OperatorDialog change={change} onClose={() => setChange(null)} />
    </>
  );
}

function OperatorMenu({
  operator,
  onChange,
}: {
  operator: OperatorRow;
  onChange(change: OperatorChange): void;
}) {
  const { t } = useTranslation();
  const { data: organisations = [] } = useQuery(trpc.organisations.list.queryOptions());
  const toggleKey = operator.enabled ? 'operators.disable' : 'operators.enable';
  return (
    <RowMenu<OperatorChange['kind']>
      label={t('operators.menu', { id: operator.id })}
      items={[
        { action: 'roles', icon: IconUserShield, visible: true },
        {
          action: 'scope',
          icon: IconBuilding,
          visible: organisations.length > 1 || operator.organisation !== null,
        },
        { action: 'password', icon: IconKey, visible: true },
        {
          action: 'enabled',
          icon: operator.enabled ? IconUserOff : IconUserCheck,
          visible: true,
          dangerous: operator.enabled,
        },
      ]}
      getLabel={(kind) => t(kind === 'enabled' ? toggleKey : `operators.${kind}`)}
      onAction={(kind) => onChange({ kind, operator })}
    />
  );
}
