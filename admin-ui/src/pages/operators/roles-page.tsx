/** The built-in roles, and custom roles composed of the same permissions. */

import { SimpleGrid, TextInput } from '@mantine/core';
import { IconUserShield } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { EmptyList, PageHeader, Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { type AllRoles, type CustomRole, permissionText, ROLES } from './roles.ts';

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

/** Edits a custom role: its name, and no, read or write access for each area. */
function RoleDialog({ role, catalog, onClose }: { role: CustomRole; catalog: AllRoles; onClose(): void }) {
  const { t } = useTranslation();
  const isNew = role.name === '';
  const form = useForm({ name: role.name });
  const { name } = form.values;
  const [selected, setSelected] = useState(role.permissions);
  const isDuplicateName = isNew && catalog.roles.some((existing) => existing.name === name);
  const areas = [...new Set(catalog.permissions.map(({ area }) => area))];
  return (
    <ReasonDialog
      title={t(isNew ? 'roles.add' : 'roles.change')}
      explanation={t('roles.setText')}
      action={t('consentPolicy.save')}
      blocked={name === '' || isDuplicateName || selected.length === 0}
      onClose={onClose}
      onConfirm={(reason) => api.roles.set.mutate({ name, permissions: [...selected], reason })}
      onDone={() => void invalidate(trpc.roles.list)}
    >
      <TextInput
        label={t('roles.name')}
        {...form.parsed('name', (text) => text.toLowerCase().replace(/\s/g, '-'))}
        error={isDuplicateName && t('roles.taken')}
        readOnly={!isNew}
        {...INPUTS.roles.set.name}
        required
        data-autofocus={isNew || undefined}
      />
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="xs">
        {areas.map((area) => {
          const names = catalog.permissions
            .filter((permission) => permission.area === area)
            .map((permission) => permission.name);
          return (
            <SelectField
              key={area}
              label={t(`roles.area.${area}`)}
              data={['', ...names].map((value) => ({
                value,
                label: t(`roles.level.${value.split('-')[0] || 'none'}`),
              }))}
              value={names.findLast((permission) => selected.includes(permission)) ?? ''}
              onChange={(value) =>
                setSelected(
                  [...selected.filter((permission) => !names.includes(permission)), value].filter(Boolean),
                )
              }
            />
          );
        })}
      </SimpleGrid>
    </ReasonDialog>
  );
}
