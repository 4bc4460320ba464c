/** Selects among the built-in and custom roles, showing each one's permissions. */

import { Checkbox, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import type { FieldProps } from '../../components/fields.tsx';
import { permissionText, ROLES, rolesQuery } from './roles.ts';

/** Splits role names into built-in and custom ones, as the API expects. */
export const splitRoles = (names: readonly string[]) => ({
  roles: ROLES.filter((role) => names.includes(role)),
  ownRoles: names.filter((name) => !ROLES.some((role) => role === name)),
});

export function RolePicker({ value, onChange }: FieldProps<readonly string[]>) {
  const { t } = useTranslation();
  const { data } = useQuery(rolesQuery);
  return (
    <Checkbox.Group label={t('operators.roles')} value={[...value]} onChange={onChange}>
      <Stack gap={8} mt={6}>
        {ROLES.map((role) => (
          <Checkbox key={role} value={role} label={t(`role.${role}`)} description={t(`roleDoes.${role}`)} />
        ))}
        {data?.roles.map(({ name, permissions }) => (
          <Checkbox
            key={name}
            value={name}
            label={name}
            description={permissions.map((one) => permissionText(one, t)).join('; ')}
          />
        ))}
      </Stack>
    </Checkbox.Group>
  );
}
