/** Gives a person a seat: from now on their mail is signed and their keys are made at first need. */
import { TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { FormDialog } from '../../components/form-dialog.tsx';
import { useForm } from '../../components/use-form.ts';

export function EnrollDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ address: '', name: '' });
  const { address, name } = form.values;
  return (
    <FormDialog
      opened={opened}
      title={t('people.enroll')}
      explanation={t('people.enrollText')}
      form={form}
      onClose={onClose}
      onSubmit={() => api.people.enroll.mutate({ address: address.trim(), name: name.trim() })}
      success={t('people.added', { address: address.trim() })}
      invalidates={[['people']]}
    >
      <TextInput
        type="email"
        label={t('people.address')}
        {...form.field('address')}
        required
        data-autofocus
      />
      <TextInput label={t('people.name')} {...form.field('name')} />
    </FormDialog>
  );
}
