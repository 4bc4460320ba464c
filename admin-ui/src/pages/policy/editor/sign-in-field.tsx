/** The sign-in methods for recipients, each with what it protects against. */
import { Checkbox, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import type { FieldProps } from '#ui/components/fields.tsx';
import { Notice } from '#ui/components/notice.tsx';

const METHODS = ['password', 'sms', 'email'] as const;
type Method = (typeof METHODS)[number];

/** The empty string stands for the default, which is the password alone. */
export function SignInField({ value, onChange }: FieldProps<Method[] | ''>) {
  const { t } = useTranslation();
  const methods: Method[] = value || ['password'];
  const usesSms = methods.includes('sms');
  const sms = useQuery(
    trpc.sms.settings.queryOptions(undefined, { enabled: useCan()('sms.settings') && usesSms }),
  );
  const handleChange = (checked: string[]): void => {
    const selected = METHODS.filter((method) => checked.includes(method));
    if (selected.length > 0) onChange(selected.join() === 'password' ? '' : selected);
  };
  return (
    <Checkbox.Group
      w="100%"
      label={t('signInMethods.label')}
      description={t('signInMethods.help')}
      value={methods}
      onChange={handleChange}
    >
      <Stack gap="xs" my="xs">
        {METHODS.map((method) => (
          <Checkbox
            key={method}
            value={method}
            label={t(`signInMethods.name.${method}`)}
            description={t(`signInMethods.protects.${method}`)}
          />
        ))}
        {usesSms && sms.data?.settings.provider === null && (
          <Notice tone="warn">{t('signInMethods.noProvider')}</Notice>
        )}
      </Stack>
    </Checkbox.Group>
  );
}
