/** The first password was made by the machine and seen by others: before anything else the operator sets another. */
import { Center, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { invalidate, SESSION_KEY } from '../api/query-client.ts';
import { PageHeader } from '../components/page-head.tsx';
import { PasswordForm } from './password-form.tsx';

export function NewPasswordPage() {
  const { t } = useTranslation();
  return (
    <Center mih="100vh" p="md" component="main">
      <Stack w="100%" maw={420}>
        <PageHeader title={t('newPassword.title')} lead={t('newPassword.lead')} />
        <PasswordForm onChanged={() => void invalidate(SESSION_KEY)} />
      </Stack>
    </Center>
  );
}
