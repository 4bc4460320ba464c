/** Changes the signed-in operator's password. Requires the current one. */
import { Button, PasswordInput, Stack } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { useForm } from '#ui/components/use-form.ts';

const PASSWORD_CHARS_MIN = INPUTS.session.changePassword.next.minLength;

export function PasswordForm({ onChanged }: { onChanged(): void }) {
  const { t } = useTranslation();
  const form = useForm({ current: '', next: '', repeated: '' });
  const { current, next, repeated } = form.values;
  const changePassword = useMutation({
    mutationFn: () => api.session.changePassword.mutate({ current, next }),
    onSuccess: () => {
      form.reset();
      onChanged();
    },
  });
  const isTooShort = next !== '' && next.length < PASSWORD_CHARS_MIN;
  const isUnchanged = next !== '' && next === current;
  const unchangedError = isUnchanged ? t('newPassword.same') : null;
  const isMismatch = repeated !== '' && repeated !== next;
  const submit = form.onSubmit(() => {
    if (next.length >= PASSWORD_CHARS_MIN && !isUnchanged && next === repeated) changePassword.mutate();
  });
  return (
    <form className="sg-surface" onSubmit={submit} style={{ padding: 'var(--mantine-spacing-lg)' }}>
      <Stack>
        <PasswordInput
          label={t('newPassword.current')}
          autoComplete="current-password"
          {...form.field('current')}
          required
        />
        <PasswordInput
          label={t('newPassword.next')}
          description={t('newPassword.rule', { count: PASSWORD_CHARS_MIN })}
          autoComplete="new-password"
          {...form.field('next')}
          error={isTooShort ? t('newPassword.tooShort') : unchangedError}
          required
        />
        <PasswordInput
          label={t('newPassword.again')}
          autoComplete="new-password"
          {...form.field('repeated')}
          error={isMismatch ? t('newPassword.different') : null}
          required
        />
        <ErrorNotice error={changePassword.error} />
        <Button type="submit" loading={changePassword.isPending}>
          {t('newPassword.action')}
        </Button>
      </Stack>
    </form>
  );
}
