/** Appoints a deputy for an absent colleague: from the first day to the end of the last one. */
import { Checkbox, Group, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { FormDialog } from '../../components/form-dialog.tsx';
import { useForm } from '../../components/use-form.ts';

const EMPTY = { address: '', deputy: '', from: '', until: '', reason: '', alone: false, withPrivate: false };

/** Midnight where the operator sits; `days` later. */
function dayStart(text: string, days: number): number {
  const [year = 0, month = 1, day = 1] = text.split('-').map(Number);
  return new Date(year, month - 1, day + days).getTime();
}

export function DelegateDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm(EMPTY);
  const { address, deputy, from, until, alone, withPrivate, reason } = form.values;
  const appoint = () =>
    api.deputies.appoint.mutate({
      address: address.trim(),
      deputy: deputy.trim(),
      fromMs: dayStart(from, 0),
      untilMs: dayStart(until, 1),
      keepsMail: !alone,
      withPrivate,
      reason: reason.trim(),
    });
  const field = (name: 'address' | 'deputy' | 'from' | 'until' | 'reason', type: string) => (
    <TextInput
      type={type}
      label={t(`deputies.field.${name}`)}
      {...form.field(name)}
      required
      {...(type === 'date' && { flex: '1 1 150px' })}
      {...(name === 'address' && { 'data-autofocus': true })}
    />
  );
  return (
    <FormDialog
      opened={opened}
      title={t('deputies.appoint')}
      explanation={t('deputies.text')}
      form={form}
      onClose={onClose}
      onSubmit={appoint}
      invalidates={[['deputies']]}
    >
      {field('address', 'email')}
      {field('deputy', 'email')}
      <Group align="flex-end">
        {field('from', 'date')}
        {field('until', 'date')}
      </Group>
      <Checkbox label={t('deputies.field.alone')} {...form.checkbox('alone')} />
      <Checkbox label={t('deputies.field.withPrivate')} {...form.checkbox('withPrivate')} />
      {field('reason', 'text')}
    </FormDialog>
  );
}
