/** The sign-in settings: policy, break-glass account, identity provider, each operator's methods, and active sessions. */

import { Button, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { ALL_QUERIES, trpc } from '#ui/api/query-client.ts';
import type { SignInState } from '#ui/api/types.ts';
import { endSessions, SessionList, type SessionRow } from '#ui/auth/session-list.tsx';
import { useCan, useSession } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { NumberField } from '#ui/components/fields.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { Card, PageHeader, Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { PolicyForm } from '#ui/components/policy-form.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { SchemaFields } from '#ui/components/schema-fields.tsx';
import { BodyText, StatusBadge } from '#ui/components/text.tsx';
import { RevokedTokens } from '../revoked-tokens.tsx';
import { AccountList } from './account-list.tsx';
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

/** The break-glass account: its status, a new password for it, and any unacknowledged uses. */
function BreakGlassCard({ state: { breakGlass, breakGlassUses: uses } }: { state: SignInState }) {
  const { t } = useTranslation();
  const can = useCan();
  const isBreakGlassSession = useSession().method === 'break-glass';
  const [action, setAction] = useState<'make' | 'renew' | 'acknowledge' | null>(null);
  const [created, setCreated] = useState<{ id: string; password: string; revokedTokens: string[] } | null>(
    null,
  );
  const perform = async (reason: string): Promise<void> => {
    const sessions = uses.map(({ id }) => id);
    if (action === 'acknowledge') await api.signIn.acknowledgeBreakGlass.mutate({ sessions, reason });
    else setCreated(await api.signIn.makeBreakGlass.mutate({ reason }));
  };
  const createAction = breakGlass?.enabled ? 'renew' : 'make';
  const badge = (
    <StatusBadge tone={breakGlass?.enabled ? 'good' : 'none'}>
      {t(breakGlass?.enabled ? 'breakGlass.ready' : 'breakGlass.none')}
    </StatusBadge>
  );
  return (
    <Surface title={t('breakGlass.title')} aside={badge}>
      <Stack gap="sm">
        <BodyText>{t('breakGlass.lead')}</BodyText>
        {uses.map(({ id, address, openedAtMs }) => (
          <Notice key={id} tone="bad">
            {t('breakGlass.used', { address, time: formatDateTime(openedAtMs) })}
          </Notice>
        ))}
        {can('signIn.makeBreakGlass') && !isBreakGlassSession && (
          <Group gap="sm">
            {uses.length > 0 && (
              <Button onClick={() => setAction('acknowledge')}>{t('breakGlass.acknowledge')}</Button>
            )}
            <SecondaryButton onClick={() => setAction(createAction)}>
              {t(`breakGlass.${createAction}`)}
            </SecondaryButton>
          </Group>
        )}
      </Stack>
      <ReasonDialog
        opened={action !== null}
        title={t(`breakGlass.${action ?? createAction}`)}
        explanation={t(`breakGlass.${action ?? createAction}Text`)}
        onClose={() => setAction(null)}
        onConfirm={perform}
        invalidates={ALL_QUERIES}
      />
      <Dialog opened={created !== null} title={t('breakGlass.title')} onClose={() => setCreated(null)}>
        <Stack>
          <Notice tone="warn">{t('breakGlass.shown', { id: created?.id })}</Notice>
          <RevokedTokens ids={created?.revokedTokens ?? []} />
          <RevealedSecret secret={created?.password ?? ''} />
          <Button onClick={() => setCreated(null)}>{t('factors.kept')}</Button>
        </Stack>
      </Dialog>
    </Surface>
  );
}
