/** Shown before any other page if two-factor authentication is required and the operator has not set it up. */

import { Button, Center, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { PageHeader } from '#ui/components/layout.tsx';
import { toastError } from '#ui/components/toast.tsx';
import { TwoFactorSettings } from './two-factor-settings.tsx';
import { useSignOut } from './use-session.ts';

export default function TwoFactorSetupPage({ onSetUp }: { onSetUp(): void }) {
  const { t } = useTranslation();
  const signOut = useSignOut();
  return (
    <Center mih="100vh" p="md" component="main">
      <Stack w="100%" maw={560}>
        <PageHeader title={t('factors.demanded')} lead={t('factors.demandedLead')} />
        <TwoFactorSettings onSetUp={onSetUp} />
        <Button variant="subtle" onClick={() => signOut().catch(toastError)}>
          {t('signOut')}
        </Button>
      </Stack>
    </Center>
  );
}
