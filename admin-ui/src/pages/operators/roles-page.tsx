/** The seven roles, and those that the company makes from the same permissions. */
import { Group, Stack } from '@mantine/core';
import { IconUserShield } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { invalidate } from '../../api/query-client.ts';
import { useCan } from '../../auth/use-session.ts';
import { AddButton, RowButton } from '../../components/buttons.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { PageHeader } from '../../components/page-head.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { RowList } from '../../components/row-list.tsx';
import { Surface } from '../../components/surface.tsx';
import { BodyText, Caption, RowTitle } from '../../components/text.tsx';
import { OperatorTabs } from './operator-tabs.tsx';
import { type CustomRole, permissionText, ROLES, rolesQuery } from './own-roles.ts';
import { RoleDialog } from './role-dialog.tsx';

const NEW: CustomRole = { name: '', permissions: [], operators: [] };

export function RolesPage() {
  const { t } = useTranslation();
  const canEdit = useCan()('roles.set');
  const query = useQuery(rolesQuery);
  const [editing, setEditing] = useState<CustomRole | null>(null);
  const [removing, setRemoving] = useState<string | null>(null);
  const permitted = (role: CustomRole): string =>
    role.permissions.map((name) => permissionText(name, t)).join('; ');
  const line = (role: CustomRole) => (
    <Group key={role.name} className="sg-row" justify="space-between" gap="sm">
      <Stack gap={2} flex="1 1 240px">
        <RowTitle>{role.name}</RowTitle>
        <BodyText>{permitted(role)}</BodyText>
        <Caption>{role.operators.join(', ') || t('roles.nobody')}</Caption>
      </Stack>
      {canEdit && (
        <Group gap="xs">
          <RowButton onClick={() => setEditing(role)}>{t('roles.change')}</RowButton>
          <RowButton onClick={() => setRemoving(role.name)}>{t('roles.remove')}</RowButton>
        </Group>
      )}
    </Group>
  );
  const add = <AddButton onClick={() => setEditing(NEW)}>{t('roles.add')}</AddButton>;
  return (
    <>
      <PageHeader title={t('operators.roles')} lead={t('roles.lead')} actions={canEdit && add} />
      <OperatorTabs />
      <QueryResult query={query}>
        {(all) => (
          <Surface title={t('roles.own')} flush>
            <RowList
              name={t('roles.own')}
              rows={all.roles}
              columns={[
                { label: t('roles.name'), value: (role) => role.name },
                { label: t('roles.permissions'), value: permitted },
                { label: t('operators.title'), value: (role) => role.operators.join(', ') },
              ]}
              line={line}
              empty={
                <EmptyState icon={<IconUserShield />} title={t('roles.none.title')}>
                  {t('roles.none.text')}
                </EmptyState>
              }
            />
            {editing && <RoleDialog role={editing} all={all} onClose={() => setEditing(null)} />}
          </Surface>
        )}
      </QueryResult>
      <BuiltInRoles />
      <ReasonDialog
        opened={removing !== null}
        title={t('roles.remove')}
        explanation={t('roles.removeText', { name: removing })}
        dangerous
        onClose={() => setRemoving(null)}
        onConfirm={(reason) => api.roles.remove.mutate({ name: removing ?? '', reason })}
        onDone={() => void invalidate(rolesQuery.queryKey)}
      />
    </>
  );
}

function BuiltInRoles() {
  const { t } = useTranslation();
  return (
    <Surface title={t('roles.seven')} flush>
      {ROLES.map((role) => (
        <div key={role} className="sg-row">
          <RowTitle>{t(`role.${role}`)}</RowTitle>
          <BodyText>{t(`roleDoes.${role}`)}</BodyText>
        </div>
      ))}
    </Surface>
  );
}
