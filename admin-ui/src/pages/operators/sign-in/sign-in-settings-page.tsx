/** The sign-in settings: policy, break-glass account, identity provider, each operator's methods, and active sessions. */

import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { ALL_QUERIES, trpc } from '#ui/api/query-client.ts';
import type { SignInState } from '#ui/api/types.ts';
import { endSessions, SessionList, type SessionRow } from '#ui/auth/session-list.tsx';
import { useCan } from '#ui/auth/use-session.ts';
import { NumberField } from '#ui/components/fields.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Card, PageHeader, Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { PolicyForm } from '#ui/components/policy-form.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SchemaFields } from '#ui/components/schema-fields.tsx';
import { AccountList } from './account-list.tsx';
import { BreakGlassCard } from './break-glass-card.tsx';
import { ProviderCard } from './provider-card.tsx';

/**
 * Changes on this page invalidate all queries: they can impose a requirement on the
 * operator who made them, or clear an alert.
 */
export function SignInSettingsPage() {
  const { t } = useTranslation();
  const query = useQuery(trpc.signIn.state.queryOptions());
  return (
    <>
      <PageHeader title={t('signInSettings.title')} lead={t('signInSettings.lead')} />
      <QueryResult query={query}>
        {(state) => (
          <>
            <SignInPolicyCard state={state} />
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

function SignInPolicyCard({ state: { policy, secondFactorAfterDemo } }: { state: SignInState }) {
  const { t } = useTranslation();
  const can = useCan();
  return (
    <Card title={t('signInSettings.policy')} gap="md">
      {!policy.confirmDangerous && <Notice tone="calm">{t('signInSettings.offer')}</Notice>}
      {secondFactorAfterDemo && <Notice tone="calm">{t('signInSettings.afterDemo')}</Notice>}
      <PolicyForm
        needsReason
        key={JSON.stringify(policy)}
        policy={policy}
        readOnly={!can('signIn.setPolicy')}
        action={t('signInSettings.save')}
        explanation={t('signInSettings.saveText')}
        successMessage={t('signInSettings.saved')}
        invalidates={ALL_QUERIES}
        onSave={({ secondFactor, ...edited }, reason) =>
          api.signIn.setPolicy.mutate({
            ...edited,
            // Sending it unchanged would cancel the requirement that begins after demo mode.
            ...(secondFactor !== policy.secondFactor && { secondFactor }),
            reason,
          })
        }
      >
        {(form) => (
          <>
            <SchemaFields
              form={form}
              inputs={INPUTS.signIn.setPolicy}
              topic="signInSettings"
              names={['secondFactor', 'confirmDangerous']}
            />
            {(['initialPasswordHours', 'callsPerMinute'] as const).map((name) => (
              <NumberField
                key={name}
                label={t(`signInSettings.${name}`)}
                description={t(`signInSettings.${name}Help`)}
                {...form.field(name)}
                {...INPUTS.signIn.setPolicy[name]}
                allowDecimal={false}
                maw={480}
              />
            ))}
          </>
        )}
      </PolicyForm>
    </Card>
  );
}

function AllSessions() {
  const { t } = useTranslation();
  const can = useCan();
  const [sessionsToEnd, setSessionsToEnd] = useState<readonly SessionRow[]>([]);
  const query = useQuery(trpc.signIn.sessions.queryOptions());
  const operators = [...new Set(sessionsToEnd.map(({ operator }) => operator))].join(', ');
  return (
    <Surface title={t('sessions.title')} flush>
      <QueryResult query={query}>
        {(rows) => <SessionList rows={rows} onEnd={can('signIn.endSession') ? setSessionsToEnd : null} />}
      </QueryResult>
      <ReasonDialog
        opened={sessionsToEnd.length > 0}
        title={t('sessions.end')}
        explanation={t('sessions.endText', { id: operators, count: sessionsToEnd.length })}
        dangerous
        onClose={() => setSessionsToEnd([])}
        onConfirm={(reason) =>
          endSessions(sessionsToEnd, (id) => api.signIn.endSession.mutate({ id, reason }), t)
        }
        invalidates={ALL_QUERIES}
      />
    </Surface>
  );
}
