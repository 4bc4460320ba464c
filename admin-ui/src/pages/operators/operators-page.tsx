/** The gateway's operators and their roles. */

import { Button, Stack } from '@mantine/core';
import { IconBuilding, IconKey, IconUserCheck, IconUserOff, IconUserShield } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { OPERATOR_QUERIES } from '#ui/api/queries.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import type { OperatorRow } from '#ui/api/types.ts';
import { HistoryLink } from '#ui/auth/history-link.tsx';
import { useCan } from '#ui/auth/use-session.ts';
import { badgeColumn } from '#ui/components/columns.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { PageHeader } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { organisationName } from '#ui/components/organisation-select.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { RowMenu } from '#ui/components/row-menu.tsx';
import { CreateOperatorDialog, type OperatorChange, OperatorDialog } from './operator-dialogs.tsx';
import { permissionText } from './roles.ts';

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

/** Shown after an upgrade: lists the permissions that the role split changes, and asks for confirmation. */
function RoleReview() {
  const { t } = useTranslation();
  const can = useCan();
  const [confirming, setConfirming] = useState(false);
  const { data } = useQuery(trpc.roles.review.queryOptions());
  if (!data || data.isConfirmed) return null;
  const retainedCount = data.rows.filter(({ change }) => change === 'kept').length;
  return (
    <>
      <Notice tone="warn" title={t('roleReview.title')}>
        <Stack gap="xs" align="flex-start">
          <span>{t('roleReview.text')}</span>
          <span>{t(retainedCount > 0 ? 'roleReview.keep' : 'roleReview.nothingEnds')}</span>
          {can('roles.confirmSplit') && (
            <Button variant="default" onClick={() => setConfirming(true)}>
              {t('roleReview.confirm')}
            </Button>
          )}
        </Stack>
      </Notice>
      {data.rows.length > 0 && (
        <DataTable
          title={t('roleReview.affected')}
          name={t('roleReview.affected')}
          rows={data.rows}
          columns={[
            { label: t('list.name'), value: (row) => row.name },
            { label: t('roleReview.type'), value: (row) => t(`roleReview.kind.${row.kind}`) },
            { label: t('roleReview.permission'), value: (row) => permissionText(row.permission, t) },
            { label: t('list.state'), value: (row) => t(`roleReview.change.${row.change}`) },
          ]}
          rowKey={(row) => `${row.kind} ${row.name} ${row.permission}`}
        />
      )}
      <ReasonDialog
        opened={confirming}
        title={t('roleReview.confirm')}
        explanation={t(retainedCount > 0 ? 'roleReview.confirmText' : 'roleReview.nothingEnds')}
        dangerous={retainedCount > 0}
        onClose={() => setConfirming(false)}
        onConfirm={(reason) => api.roles.confirmSplit.mutate({ reason })}
        onDone={() => void invalidate(...OPERATOR_QUERIES)}
      />
    </>
  );
}
