/** The operator's own account: password, two-factor authentication and sessions. */

import { Stack, Text, Title } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { PageHeader, Surface } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { PasswordForm } from './password-form.tsx';
import { endSessions, SessionList, type SessionRow } from './session-list.tsx';
import { TwoFactorSettings } from './two-factor-settings.tsx';
import { ACCOUNT_QUERIES, useSession } from './use-session.ts';

export function AccountPage() {
  const { t } = useTranslation();
  const { method, needsLocalFactor } = useSession();
  const sessions = useQuery(trpc.session.list.queryOptions());
  const onPasswordChanged = (): void => {
    toast(t('password.done'));
    void invalidate(...ACCOUNT_QUERIES);
  };
  const signOutSessions = useAction(
    (rows: readonly SessionRow[]) => endSessions(rows, (id) => api.session.end.mutate({ id }), t),
    { invalidates: ACCOUNT_QUERIES },
  );
  const isLocalAccount = method !== 'provider' && method !== 'break-glass';
  return (
    <>
      <PageHeader title={t('account.title')} lead={t('account.lead')} />
      {!isLocalAccount && (
        <Notice tone="calm">{t(needsLocalFactor ? 'sso.accountNeedsFactor' : `account.${method}`)}</Notice>
      )}
      {method !== 'break-glass' && <TwoFactorSettings />}
      <ErrorNotice error={signOutSessions.error} />
      <QueryResult query={sessions}>
        {(rows) => (
          <Surface title={t('sessions.title')} flush>
            <SessionList rows={rows} onEnd={signOutSessions.mutate} />
          </Surface>
        )}
      </QueryResult>
      {isLocalAccount && (
        <Stack maw={420} gap="xs">
          <Title order={2}>{t('password.title')}</Title>
          <Text c="dimmed">{t('password.lead')}</Text>
          <PasswordForm onChanged={onPasswordChanged} />
        </Stack>
      )}
    </>
  );
}
