/** Asks the operator to re-authenticate, using the method they signed in with or a second factor. */
import { Button, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { Dialog } from '#ui/components/dialog.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { CredentialsForm } from './credentials-form.tsx';
import { beginProviderRedirect } from './provider-redirect.ts';
import { useFactors, useSession } from './use-session.ts';

const POLL_MS = 1_000;

export default function ConfirmDialog({ onAnswer }: { onAnswer(isConfirmed: boolean): void }) {
  const { t } = useTranslation();
  const { method, needsLocalFactor } = useSession();
  const factors = useFactors().data;
  const onAuthenticated = () => onAnswer(true);
  const hasApp = Boolean(factors?.appSinceMs);
  const passkeys = factors?.passkeys.map(({ id }) => id) ?? [];
  const hasFactor = hasApp || passkeys.length > 0;
  return (
    <Dialog opened title={t('confirm.title')} onClose={() => onAnswer(false)}>
      <Stack>
        <BodyText>{t('confirm.lead')}</BodyText>
        {method !== 'provider' && (
          <CredentialsForm
            isSignIn={false}
            allowPasskey={passkeys.length > 0}
            onAuthenticated={onAuthenticated}
          />
        )}
        {method === 'provider' && hasFactor && (
          <CredentialsForm
            isSignIn={false}
            allowPasskey={false}
            initialStep={{ kind: 'second-step', app: hasApp, passkeys }}
            onAuthenticated={onAuthenticated}
          />
        )}
        {method === 'provider' && factors && !(needsLocalFactor && hasFactor) && (
          <SsoReauthentication isAlternative={hasFactor} onAuthenticated={onAuthenticated} />
        )}
      </Stack>
    </Dialog>
  );
}

/** Uses a new tab, so that this one keeps its form input and the pending call. */
function SsoReauthentication({
  isAlternative,
  onAuthenticated,
}: {
  isAlternative: boolean;
  onAuthenticated(): void;
}) {
  const { t } = useTranslation();
  const { needsLocalFactor } = useSession();
  const [isRedirected, setRedirected] = useState(false);
  const redirect = useQuery({
    queryKey: trpc.session.beginAtProvider.mutationKey(),
    queryFn: () => beginProviderRedirect({ isReauthentication: true }),
    staleTime: 'static',
    gcTime: 0,
  });
  const { data: isRecent } = useQuery({
    queryKey: [...trpc.session.current.pathKey(), 'isRecent'],
    queryFn: async () => (await api.session.current.query())?.isRecent ?? false,
    enabled: isRedirected,
    gcTime: 0,
    refetchInterval: POLL_MS,
    refetchIntervalInBackground: true,
  });
  useFactors(isRedirected ? POLL_MS : false); // The operator may be setting up a second factor in the other tab.
  useEffect(() => {
    if (isRecent) onAuthenticated();
  }, [isRecent, onAuthenticated]);
  return (
    <>
      {needsLocalFactor && <BodyText>{t('sso.confirmNeedsFactor')}</BodyText>}
      <ErrorNotice error={redirect.error} />
      {redirect.data && (
        <Button
          variant={isAlternative ? 'default' : 'filled'}
          component="a"
          href={redirect.data}
          target="_blank"
          onClick={() => setRedirected(true)}
        >
          {t(needsLocalFactor ? 'sso.setUpInTab' : 'confirm.atProvider')}
        </Button>
      )}
    </>
  );
}
