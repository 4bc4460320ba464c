/** The sign-in settings: policy, break-glass account, identity provider, each operator's methods, and active sessions. */

import { Switch } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { ALL_QUERIES } from '../../../api/query-client.ts';
import type { SignInState } from '../../../api/types.ts';
import { SessionList } from '../../../auth/session-list.tsx';
import { useCan } from '../../../auth/use-session.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Card, PageHeader, Surface } from '../../../components/layout.tsx';
import { Notice } from '../../../components/notice.tsx';
import { PolicyForm } from '../../../components/policy-form.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { toast } from '../../../components/toast.tsx';
import { OperatorTabs } from '../operator-tabs.tsx';
import { AccountList } from './account-list.tsx';
import { BreakGlassCard } from './break-glass-card.tsx';
import { ProviderCard } from './provider-card.tsx';

/**
 * Changes on this page invalidate all queries, not just this one: they can impose a requirement on the
 * operator who made them, or clear an alert.
 */
const SIGN_IN_KEY = ['sign-in'];

export function SignInSettingsPage() {
  const { t } = useTranslation();
  const query = useQuery({ queryKey: SIGN_IN_KEY, queryFn: () => api.signIn.state.query() });
  return (
    <>
      <PageHeader title={t('signInSettings.title')} lead={t('signInSettings.lead')} />
      <OperatorTabs />
      <QueryResult query={query}>
        {(state) => (
          <>
            <Policy policy={state.policy} />
            <BreakGlassCard state={state} />
            <ProviderCard provider={state.provider} />
            <AccountList state={state} />
            <AllSessions />
          </>
        )}
      </QueryResult>
    </>
  );
}

function Policy({ policy }: Pick<SignInState, 'policy'>) {
  const { t } = useTranslation();
  const can = useCan();
  return (
    <Card title={t('signInSettings.policy')} gap="md">
      {!policy.confirmDangerous && <Notice tone="calm">{t('signInSettings.offer')}</Notice>}
      <PolicyForm
        key={JSON.stringify(policy)}
        policy={policy}
        readOnly={!can('signIn.setPolicy')}
        action={t('signInSettings.save')}
        explanation={t('signInSettings.saveText')}
        saved={t('signInSettings.saved')}
        queryKey={[]}
        onSave={(chosen, reason) => api.signIn.setPolicy.mutate({ ...chosen, reason })}
      >
        {(form) =>
          (['secondFactor', 'confirmDangerous'] as const).map((name) => (
            <Switch
              key={name}
              label={t(`signInSettings.${name}`)}
              description={t(`signInSettings.${name}Help`)}
              {...form.checkbox(name)}
            />
          ))
        }
      </PolicyForm>
    </Card>
  );
}

function AllSessions() {
  const { t } = useTranslation();
  const can = useCan();
  const [ending, setEnding] = useState<{ id: string; operator: string } | null>(null);
  const query = useQuery({
    queryKey: [...SIGN_IN_KEY, 'sessions'],
    queryFn: () => api.signIn.sessions.query(),
  });
  const end = async (reason: string): Promise<void> => {
    const { isEverywhere } = await api.signIn.endSession.mutate({ id: ending?.id ?? '', reason });
    toast(t(isEverywhere ? 'sessions.ended' : 'sessions.endedHere'));
  };
  return (
    <Surface title={t('sessions.title')} flush>
      <QueryResult query={query}>
        {(rows) => <SessionList rows={rows} onEnd={can('signIn.endSession') ? setEnding : null} />}
      </QueryResult>
      <ReasonDialog
        opened={ending !== null}
        title={t('sessions.end')}
        explanation={t('sessions.endText', { id: ending?.operator })}
        onClose={() => setEnding(null)}
        onConfirm={end}
        invalidates={[ALL_QUERIES]}
      />
    </Surface>
  );
}
