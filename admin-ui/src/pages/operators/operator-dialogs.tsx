/** Dialogs that create or change an operator. */

import { Button, Checkbox, Stack, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { OPERATOR_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { OperatorRow } from '#ui/api/types.ts';
import { Dialog } from '#ui/components/dialog.tsx';
import type { FieldProps } from '#ui/components/fields.tsx';
import { FormDialog, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { OrganisationSelect } from '#ui/components/organisation-select.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { RevokedTokens } from './revoked-tokens.tsx';
import { permissionText, ROLES } from './roles.ts';

export interface OperatorChange {
  readonly kind: 'roles' | 'scope' | 'password' | 'enabled';
  readonly operator: OperatorRow;
}

interface NewPassword {
  readonly id: string;
  readonly password: string;
  readonly revokedTokens: string[];
}

/** Changes an operator's roles, organisation, password or enabled state, asking for a reason. */
export function OperatorDialog({ change, onClose }: { change: OperatorChange | null; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ roles: [] as readonly string[], scope: '' });
  const { setValues } = form;
  const { roles, scope } = form.values;
  const [newPassword, setNewPassword] = useState<NewPassword | null>(null);
  useEffect(() => {
    if (change) setValues({ roles: [...change.operator.roles, ...(change.operator.ownRoles ?? [])] });
    setValues({ scope: change?.operator.organisation ?? '' });
  }, [change, setValues]);
  const id = change?.operator.id ?? '';
  const perform = async (reason: string): Promise<void> => {
    switch (change?.kind) {
      case 'roles':
        await api.operators.setRoles.mutate({ id, ...splitRoles(roles), reason });
        break;
      case 'scope':
        await api.operators.setScope.mutate({ id, organisation: scope || null, reason });
        break;
      case 'enabled':
        await api.operators.setEnabled.mutate({ id, enabled: !change.operator.enabled, reason });
        break;
      case 'password':
        setNewPassword({ id, ...(await api.operators.resetPassword.mutate({ id, reason })) });
    }
  };
  const toggleKey = change?.operator.enabled ? 'disable' : 'enable';
  const textKey = change?.kind === 'enabled' ? toggleKey : (change?.kind ?? 'roles');
  return (
    <>
      <ReasonDialog
        opened={change !== null}
        title={t(`operators.${textKey}`)}
        explanation={t(`operators.${textKey}Text`, { id })}
        dangerous={textKey === 'disable'}
        blocked={change?.kind === 'roles' && roles.length === 0}
        onClose={onClose}
        onConfirm={perform}
        invalidates={[...OPERATOR_QUERIES, trpc.organisations, trpc.tokens.list]}
      >
        {change?.kind === 'roles' && <RolePicker {...form.field('roles')} />}
        {/* An operator may still be restricted to the only organisation that is left. */}
        {change?.kind === 'scope' && (
          <OrganisationSelect
            alwaysVisible
            label={t('organisation.sees')}
            emptyLabel={t('organisation.seesAll')}
            {...form.field('scope')}
          />
        )}
      </ReasonDialog>
      <Dialog
        opened={newPassword !== null}
        onClose={() => setNewPassword(null)}
        title={t('operators.password')}
      >
        {newPassword && (
          <Stack>
            <InitialPassword id={newPassword.id} password={newPassword.password} />
            <RevokedTokens ids={newPassword.revokedTokens} />
            <Button onClick={() => setNewPassword(null)}>{t('close')}</Button>
          </Stack>
        )}
      </Dialog>
    </>
  );
}

/** Creates an operator and shows the initial password once. */
export function CreateOperatorDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ id: '', name: '', roles: [] as readonly string[], organisation: '' });
  const { id, name, roles, organisation } = form.values;
  const create = () =>
    api.operators.create.mutate({
      id,
      name,
      ...splitRoles(roles),
      ...(organisation !== '' && { organisation }),
    });
  return (
    <FormDialog
      opened={opened}
      title={t('operators.create')}
      form={form}
      blocked={id === '' || roles.length === 0}
      onClose={onClose}
      onSubmit={create}
      invalidates={[...OPERATOR_QUERIES, trpc.organisations]}
      renderResult={({ password }, close) => (
        <Stack>
          <InitialPassword id={id} password={password} />
          <Button onClick={close}>{t('close')}</Button>
        </Stack>
      )}
    >
      <TextInput
        label={t('operators.id')}
        description={t('operators.idHelp')}
        {...form.parsed('id', (text) => text.trim().toLowerCase())}
        required
        data-autofocus
      />
      <TextInput label={t('operators.name')} {...form.field('name')} />
      <RolePicker {...form.field('roles')} />
      <OrganisationSelect
        label={t('organisation.sees')}
        emptyLabel={t('organisation.seesAll')}
        {...form.field('organisation')}
      />
    </FormDialog>
  );
}

/** A generated password, which is shown only once. */
function InitialPassword({ id, password }: { id: string; password: string }) {
  const { t } = useTranslation();
  return (
    <Stack>
      <Notice tone="calm" title={t('operators.onceTitle', { id })}>
        {t('operators.onceText')}
      </Notice>
      <RevealedSecret secret={password} />
    </Stack>
  );
}

/** Splits role names into built-in and custom ones, as the API expects. */
const splitRoles = (names: readonly string[]) => ({
  roles: ROLES.filter((role) => names.includes(role)),
  ownRoles: names.filter((name) => !ROLES.some((role) => role === name)),
});

/** Selects among the built-in and custom roles, showing each one's permissions. */
function RolePicker({ value, onChange }: FieldProps<readonly string[]>) {
  const { t } = useTranslation();
  const { data } = useQuery(trpc.roles.list.queryOptions());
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
            description={permissions.map((permission) => permissionText(permission, t)).join('; ')}
          />
        ))}
      </Stack>
    </Checkbox.Group>
  );
}
