/** Nothing before the sign-in; then a password of one's own, and a second factor where it is demanded; then the pages. */

import { Center, Loader, Stack } from '@mantine/core';
import { Outlet } from '@tanstack/react-router';
import { lazy, Suspense, useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { setConfirmationPrompt } from '../api/confirmation.ts';
import { AT } from '../api/past.ts';
import { invalidate, SESSION_KEY } from '../api/query-client.ts';
import { PasswordForm } from '../auth/password-form.tsx';
import { RETURNED } from '../auth/provider-redirect.ts';
import { SignInPage } from '../auth/sign-in-page.tsx';
import { SessionContext, useSessionQuery } from '../auth/use-session.ts';
import { PageHeader } from '../components/layout.tsx';
import { ErrorNotice } from '../components/notice.tsx';
import { Shell } from './shell.tsx';

const PastPages = lazy(() => import('./past-pages.tsx'));
const ProviderReturnPage = lazy(() => import('../auth/provider-return-page.tsx'));
const SetUpFactorPage = lazy(() => import('../auth/two-factor-setup-page.tsx'));

export function AuthGate() {
  const { t } = useTranslation();
  const session = useSessionQuery();
  if (RETURNED !== null) {
    return (
      <Suspense>
        <ProviderReturnPage query={RETURNED} />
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
      <Confirmations />
    </SessionContext>
  );
}

function Pages({ mustSetUpFactor }: { mustSetUpFactor: boolean }) {
  // The gateway is content as soon as there is a factor; the page stays until the recovery codes have been seen.
  const [setsUp, setSetsUp] = useState(false);
  if (mustSetUpFactor && !setsUp) setSetsUp(true);
  if (setsUp)
    return (
      <Suspense>
        <SetUpFactorPage onSetUp={() => setSetsUp(false)} />
      </Suspense>
    );
  if (AT !== null)
    return (
      <Suspense>
        <PastPages at={AT} />
      </Suspense>
    );
  return (
    <Shell>
      <Outlet />
    </Shell>
  );
}

const ConfirmDialog = lazy(() => import('../auth/confirm-dialog.tsx'));

/** Shows the one dialog in which operators prove again who they are, whenever a call is waiting for that. */
function Confirmations() {
  const [resolve, setResolve] = useState<{ give(isConfirmed: boolean): void } | null>(null);
  useEffect(() => {
    let pending: PromiseWithResolvers<boolean> | null = null;
    const give = (isConfirmed: boolean): void => {
      pending?.resolve(isConfirmed);
      pending = null;
      setResolve(null);
    };
    setConfirmationPrompt(() => {
      pending ??= Promise.withResolvers();
      setResolve({ give });
      return pending.promise;
    });
    return () => give(false);
  }, []);
  return <Suspense>{resolve && <ConfirmDialog onAnswer={resolve.give} />}</Suspense>;
}

/** The first password was made by the machine and seen by others: before anything else the operator sets another. */
function NewPasswordPage() {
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
