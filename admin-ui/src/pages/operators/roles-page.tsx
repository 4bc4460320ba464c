/** The built-in roles, and custom roles composed of the same permissions. */

import { IconUserShield } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { EmptyList, PageHeader, Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { RoleDialog } from './role-dialog.tsx';
import { type CustomRole, permissionText, ROLES } from './roles.ts';

const EMPTY_ROLE: CustomRole = { name: '', permissions: [], operators: [] };

export function RolesPage() {
  const { t } = useTranslation();
  const canEdit = useCan()('roles.set');
  const query = useQuery(trpc.roles.list.queryOptions());
  const [editing, setEditing] = useState<CustomRole | null>(null);
  const describePermissions = (role: CustomRole): string =>
    role.permissions.map((name) => permissionText(name, t)).join('; ');
  const addButton = <AddButton onClick={() => setEditing(EMPTY_ROLE)}>{t('roles.add')}</AddButton>;
  const rowButtons = (role: CustomRole): RowButtonSpec[] => [
    { label: t('roles.change'), shown: canEdit, onClick: () => setEditing(role) },
    {
      label: t('roles.remove'),
      shown: canEdit,
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          title={t('roles.remove')}
          explanation={t('roles.removeText', { name: role.name })}
          dangerous
          onClose={close}
          onConfirm={(reason) => api.roles.remove.mutate({ name: role.name, reason })}
          onDone={() => void invalidate(trpc.roles.list)}
        />
      ),
    },
  ];
  return (
    <>
      <PageHeader title={t('operators.roles')} lead={t('roles.lead')} actions={canEdit && addButton} />
      <QueryResult query={query}>
        {(catalog) => (
          <Surface title={t('roles.own')} flush>
            <DataTable
              bare
              name={t('roles.own')}
              rows={catalog.roles}
              columns={[
                { label: t('roles.name'), value: (role) => role.name },
                { label: t('roles.permissions'), value: describePermissions },
                {
                  label: t('operators.title'),
                  value: (role) => role.operators.join(', ') || t('roles.nobody'),
                },
              ]}
              rowKey={(role) => role.name}
              rowButtons={rowButtons}
              empty={<EmptyList icon={IconUserShield} topic="roles.none" />}
            />
            {editing && <RoleDialog role={editing} catalog={catalog} onClose={() => setEditing(null)} />}
          </Surface>
        )}
      </QueryResult>
      <BuiltInRoles />
    </>
  );
}

function BuiltInRoles() {
  const { t } = useTranslation();
  return (
    <DataTable
      title={t('roles.seven')}
      name={t('roles.seven')}
      rows={ROLES}
      columns={[
        { label: t('list.name'), value: (role) => t(`role.${role}`), fit: 'nowrap' },
        { label: t('roles.permissions'), value: (role) => t(`roleDoes.${role}`) },
      ]}
      rowKey={(role) => role}
    />
  );
}
