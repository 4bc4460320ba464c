/** Edits a custom role: its name, and no, read or write access for each area. */

import { SimpleGrid, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import type { FieldProps } from '#ui/components/fields.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { useForm } from '#ui/components/use-form.ts';
import type { AllRoles, CustomRole } from './roles.ts';

export function RoleDialog({
  role,
  catalog,
  onClose,
}: {
  role: CustomRole;
  catalog: AllRoles;
  onClose(): void;
}) {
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
        {areas.map((area) => (
          <AreaSelect key={area} area={area} catalog={catalog} value={selected} onChange={setSelected} />
        ))}
      </SimpleGrid>
    </ReasonDialog>
  );
}

interface AreaSelectProps extends FieldProps<CustomRole['permissions']> {
  readonly area: string;
  readonly catalog: AllRoles;
}

/** Chooses at most one permission in an area, and keeps those in the other areas. */
function AreaSelect({ area, catalog, value: selected, onChange }: AreaSelectProps) {
  const { t } = useTranslation();
  const names = catalog.permissions.filter((permission) => permission.area === area).map(({ name }) => name);
  const inOtherAreas = selected.filter((name) => !names.includes(name));
  // A permission's name starts with its level.
  const levelLabel = (name: string): string => t(`roles.level.${name.split('-')[0] || 'none'}`);
  return (
    <SelectField
      label={t(`roles.area.${area}`)}
      data={['', ...names].map((value) => ({ value, label: levelLabel(value) }))}
      value={names.findLast((name) => selected.includes(name)) ?? ''}
      onChange={(name) => onChange([...inOtherAreas, name].filter(Boolean))}
    />
  );
}
