/** Guards all pages. The operator must sign in, replace an initial password and, if required, set up two-factor authentication. */

import { Center, Loader, Stack } from '@mantine/core';
import { Outlet } from '@tanstack/react-router';
import { lazy, Suspense, useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { type ConfirmableErrorCode, setConfirmationPrompt } from '#ui/api/client.ts';
import { VIEWED_AT } from '#ui/api/past.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { CALLBACK_QUERY } from '#ui/auth/provider-redirect.ts';
import { SignInPage } from '#ui/auth/sign-in-page.tsx';
import { SessionContext, useSessionQuery } from '#ui/auth/use-session.ts';
import { PageHeader } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { Shell } from './shell.tsx';

const PointInTimeView = lazy(() => import('./past-pages.tsx'));
const PasswordForm = lazy(async () => ({
  default: (await import('#ui/auth/password-form.tsx')).PasswordForm,
}));
const ProviderReturnPage = lazy(() => import('#ui/auth/provider-return-page.tsx'));
const TwoFactorSetupPage = lazy(() => import('#ui/auth/two-factor-setup-page.tsx'));

export function AuthGate() {
  const { t } = useTranslation();
  const session = useSessionQuery();
  if (CALLBACK_QUERY !== null) {
    return (
      <Suspense>
        <ProviderReturnPage query={CALLBACK_QUERY} />
      </Suspense>
    );
  }
  if (session.isPending) {
    return (
      <Center mih="100vh">
        <Loader aria-label={t('loading')} />
      </Center>
    );
  }
  if (session.error && session.data === undefined) {
    return (
      <Stack maw={480} mx="auto" p="xl">
        <ErrorNotice error={session.error} />
      </Stack>
    );
  }
  if (!session.data) return <SignInPage />;
  if (session.data.mustChange) return <NewPasswordPage />;
  return (
    <SessionContext value={session.data}>
      <Pages mustSetUpFactor={session.data.mustSetUpFactor} />
      <ConfirmationPrompt refusal="needs-confirmation" />
      <ConfirmationPrompt refusal="ends-downgrade" />
    </SessionContext>
  );
}

function Pages({ mustSetUpFactor }: { mustSetUpFactor: boolean }) {
  // The server clears the flag once a factor exists, but the setup page must stay until the recovery codes have been seen.
  const [isSettingUp, setSettingUp] = useState(false);
  if (mustSetUpFactor && !isSettingUp) setSettingUp(true);
  if (isSettingUp)
    return (
      <Suspense>
        <TwoFactorSetupPage onSetUp={() => setSettingUp(false)} />
      </Suspense>
    );
  if (VIEWED_AT !== null)
    return (
      <Suspense>
        <PointInTimeView at={VIEWED_AT} />
      </Suspense>
    );
  return (
    <Shell>
      <Outlet />
    </Shell>
  );
}

const CONFIRM_DIALOGS = {
  'needs-confirmation': lazy(() => import('#ui/auth/confirm-dialog.tsx')),
  'ends-downgrade': lazy(() => import('./log-format-dialog.tsx')),
};

/** Shows a single dialog while any call with this refusal is waiting for the operator. */
function ConfirmationPrompt({ refusal }: { refusal: ConfirmableErrorCode }) {
  const ConfirmDialog = CONFIRM_DIALOGS[refusal];
  const [dialog, setDialog] = useState<{ settle(isConfirmed: boolean): void } | null>(null);
  useEffect(() => {
    let pending: PromiseWithResolvers<boolean> | null = null;
    const settle = (isConfirmed: boolean): void => {
      pending?.resolve(isConfirmed);
      pending = null;
      setDialog(null);
    };
    const removePrompt = setConfirmationPrompt(refusal, () => {
      pending ??= Promise.withResolvers();
      setDialog({ settle });
      return pending.promise;
    });
    return () => {
      removePrompt();
      settle(false);
    };
  }, [refusal]);
  return <Suspense>{dialog && <ConfirmDialog onAnswer={dialog.settle} />}</Suspense>;
}

/** An initial password is generated and may have been seen by others, so the operator must change it first. */
function NewPasswordPage() {
  const { t } = useTranslation();
  return (
    <Center mih="100vh" p="md" component="main">
      <Stack w="100%" maw={420}>
        <PageHeader title={t('newPassword.title')} lead={t('newPassword.lead')} />
        <Suspense>
          <PasswordForm onChanged={() => void invalidate(trpc.session.current)} />
        </Suspense>
      </Stack>
    </Center>
  );
}
