/** Appoints a deputy for an absent colleague: from the first day to the end of the last one. */
import { Button, Checkbox, Group, Stack, Text, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { invalidate } from '../../api/query-client.ts';
import { Dialog } from '../../components/dialog.tsx';
import { ErrorNotice } from '../../components/notice.tsx';

const EMPTY = { address: '', deputy: '', from: '', until: '', reason: '', alone: false, withPrivate: false };

/** Midnight where the operator sits; `days` later. */
function dayStart(text: string, days: number): number {
  const [year = 0, month = 1, day = 1] = text.split('-').map(Number);
  return new Date(year, month - 1, day + days).getTime();
}

export function DeputyDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const [form, setForm] = useState(EMPTY);
  const close = (): void => {
    setForm(EMPTY);
    appoint.reset();
    onClose();
  };
  const appoint = useMutation({
    mutationFn: () =>
      api.deputies.appoint.mutate({
        address: form.address.trim(),
        deputy: form.deputy.trim(),
        fromMs: dayStart(form.from, 0),
        untilMs: dayStart(form.until, 1),
        keepsMail: !form.alone,
        withPrivate: form.withPrivate,
        reason: form.reason.trim(),
      }),
    onSuccess: async () => {
      await invalidate(['deputies']);
      close();
    },
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    appoint.mutate();
  };
  const field = (name: 'address' | 'deputy' | 'from' | 'until' | 'reason', type: string) => (
    <TextInput
      type={type}
      label={t(`deputies.field.${name}`)}
      value={form[name]}
      onChange={({ currentTarget: { value } }) => setForm((now) => ({ ...now, [name]: value }))}
      required
      {...(type === 'date' && { flex: '1 1 150px' })}
      {...(name === 'address' && { 'data-autofocus': true })}
    />
  );
  const choice = (name: 'alone' | 'withPrivate') => (
    <Checkbox
      label={t(`deputies.field.${name}`)}
      checked={form[name]}
      onChange={({ currentTarget: { checked } }) => setForm((now) => ({ ...now, [name]: checked }))}
    />
  );
  return (
    <Dialog opened={opened} onClose={close} title={t('deputies.appoint')}>
      <form onSubmit={submit}>
        <Stack>
          <Text size="sm">{t('deputies.text')}</Text>
          {field('address', 'email')}
          {field('deputy', 'email')}
          <Group align="flex-end">
            {field('from', 'date')}
            {field('until', 'date')}
          </Group>
          {choice('alone')}
          {choice('withPrivate')}
          {field('reason', 'text')}
          <ErrorNotice error={appoint.error} />
          <Group justify="flex-end">
            <Button variant="default" onClick={close}>
              {t('cancel')}
            </Button>
            <Button type="submit" loading={appoint.isPending}>
              {t('deputies.appoint')}
            </Button>
          </Group>
        </Stack>
      </form>
    </Dialog>
  );
}
