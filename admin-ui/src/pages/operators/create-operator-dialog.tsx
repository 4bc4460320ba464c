/** A new operator: a name, roles, and a first password that is shown once. */
import { Button, Stack, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { FormDialog } from '../../components/form-dialog.tsx';
import { OrganisationSelect } from '../../components/organisation-choice.tsx';
import { useForm } from '../../components/use-form.ts';
import { RolePicker, splitRoles } from './role-choice.tsx';
import { InitialPassword } from './shown-once.tsx';

interface CreateOperatorDialogProps {
  readonly opened: boolean;
  onClose(): void;
}

export function CreateOperatorDialog({ opened, onClose }: CreateOperatorDialogProps) {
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
      invalidates={[['operators'], ['organisations']]}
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
        none={t('organisation.seesAll')}
        {...form.field('organisation')}
      />
    </FormDialog>
  );
}
