/** A custom role: its name, and for each area whether it is hidden, seen or changed. */
import { NativeSelect, SimpleGrid, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { invalidate } from '../../api/query-client.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { useForm } from '../../components/use-form.ts';
import { type AllRoles, type CustomRole, rolesQuery } from './own-roles.ts';

export function RoleDialog({ role, all, onClose }: { role: CustomRole; all: AllRoles; onClose(): void }) {
  const { t } = useTranslation();
  const isNew = role.name === '';
  const form = useForm({ name: role.name });
  const { name } = form.values;
  const [chosen, setChosen] = useState(role.permissions);
  const isTaken = isNew && all.roles.some((one) => one.name === name);
  const areas = [...new Set(all.permissions.map(({ area }) => area))];
  return (
    <ReasonDialog
      title={t(isNew ? 'roles.add' : 'roles.change')}
      explanation={t('roles.setText')}
      action={t('consentPolicy.save')}
      blocked={name === '' || isTaken || chosen.length === 0}
      onClose={onClose}
      onConfirm={(reason) => api.roles.set.mutate({ name, permissions: [...chosen], reason })}
      onDone={() => void invalidate(rolesQuery.queryKey)}
    >
      <TextInput
        label={t('roles.name')}
        {...form.parsed('name', (text) => text.toLowerCase().replace(/\s/g, '-'))}
        error={isTaken && t('roles.taken')}
        readOnly={!isNew}
        maxLength={40}
        required
        data-autofocus={isNew || undefined}
      />
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="xs">
        {areas.map((area) => {
          const names = all.permissions.filter((one) => one.area === area).map((one) => one.name);
          return (
            <NativeSelect
              key={area}
              label={t(`roles.area.${area}`)}
              data={['', ...names].map((value) => ({
                value,
                label: t(`roles.level.${value.split('-')[0] || 'none'}`),
              }))}
              value={names.findLast((one) => chosen.includes(one)) ?? ''}
              onChange={({ currentTarget: { value } }) =>
                setChosen([...chosen.filter((one) => !names.includes(one)), value].filter(Boolean))
              }
            />
          );
        })}
      </SimpleGrid>
    </ReasonDialog>
  );
}
