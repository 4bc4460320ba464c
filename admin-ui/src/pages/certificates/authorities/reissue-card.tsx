/** Bulk reissuing of user certificates: start, pause and monitor a run. */

import { Button, Group, NumberInput, Progress, Switch } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { CaRow, ReissueProgress } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText, RowTitle } from '#ui/components/text.tsx';
import { useApprovalRedirect } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { OrderForecast } from './order-forecast.tsx';

const ACTIVE_POLL_MS = 2_000;
type ReissueAction = 'pause' | 'resume' | 'cancel';

export function ReissueCard({ authorities }: { authorities: readonly CaRow[] }) {
  const { t } = useTranslation();
  const can = useCan();
  const [starting, setStarting] = useState(false);
  const [action, setAction] = useState<ReissueAction | null>(null);
  const query = useQuery(
    trpc.issuance.reissue.queryOptions(undefined, {
      refetchInterval: ({ state: { data } }) => (data?.state === 'running' ? ACTIVE_POLL_MS : false),
    }),
  );
  const progress = query.data ?? null;
  const isUnfinished = progress !== null && progress.state !== 'ended';
  const perform = async (reason: string): Promise<void> => {
    if (action === 'pause') await api.issuance.pauseReissue.mutate({ reason });
    else if (action === 'cancel') await api.issuance.cancelReissue.mutate({ reason });
    else await api.issuance.resumeReissue.mutate({ perMinute: progress?.plan.perMinute ?? null, reason });
  };
  return (
    <Card title={t('reissue.title')} gap="md">
      <BodyText>{t('reissue.text')}</BodyText>
      <ErrorNotice error={query.error} />
      {progress && <ProgressReport progress={progress} />}
      {can('issuance.beginReissue') && query.data !== undefined && (
        <Group>
          {isUnfinished ? (
            <>
              <SecondaryButton onClick={() => setAction(progress.state === 'running' ? 'pause' : 'resume')}>
                {t(progress.state === 'running' ? 'reissue.pause' : 'reissue.resume')}
              </SecondaryButton>
              <Button variant="subtle" onClick={() => setAction('cancel')}>
                {t('reissue.cancel')}
              </Button>
            </>
          ) : (
            <SecondaryButton onClick={() => setStarting(true)}>{t('reissue.begin')}</SecondaryButton>
          )}
        </Group>
      )}
      {starting && <ReissueDialog authorities={authorities} onClose={() => setStarting(false)} />}
      <ReasonDialog
        needsReason={false}
        opened={action !== null}
        title={t(`reissue.${action ?? 'pause'}`)}
        explanation={t(`reissue.explain.${action ?? 'pause'}`)}
        dangerous={action === 'cancel'}
        onClose={() => setAction(null)}
        onConfirm={perform}
        invalidates={[trpc.issuance.reissue, trpc.issuance.countReissue]}
      />
    </Card>
  );
}

function ProgressReport({ progress }: { progress: ReissueProgress }) {
  const { t } = useTranslation();
  const { state, done, people, afterFirst: isPausedAfterFirstBatch, cancelled, failed } = progress;
  return (
    <>
      <div>
        <RowTitle mb={4}>{t(`reissue.state.${cancelled ? 'cancelled' : state}`, { done, people })}</RowTitle>
        <Progress value={people === 0 ? 100 : (100 * done) / people} aria-label={t('reissue.title')} />
      </div>
      {isPausedAfterFirstBatch && <Notice tone="calm">{t('reissue.afterFirst')}</Notice>}
      {failed.length > 0 && (
        <Notice tone="warn" title={t('reissue.failed', { count: failed.length })}>
          {failed.map(({ address, why }) => (
            <div key={address}>
              {address}: {why}
            </div>
          ))}
        </Notice>
      )}
    </>
  );
}

type Plan = Parameters<typeof api.issuance.beginReissue.mutate>[0];
const REVOKE_WHEN = ['at-end', 'at-once', 'never'] as const;
const REVOCATION_REASONS = [
  'superseded',
  'cACompromise',
  'keyCompromise',
  'affiliationChanged',
  'unspecified',
] as const;

function parseScope(value: string): Plan['scope'] {
  const [kind, name = ''] = value.split('/');
  if (kind === 'domain') return { kind, domain: name };
  return kind === 'authority' ? { kind, authorityId: name } : { kind: 'all' };
}

/** Chooses who gets new certificates, at what rate, and what happens to the old ones. */
function ReissueDialog({ authorities, onClose }: { authorities: readonly CaRow[]; onClose(): void }) {
  const { t } = useTranslation();
  const redirectForApproval = useApprovalRedirect();
  const form = useForm({
    scope: 'all',
    keepKeys: false,
    revoke: 'at-end' as (typeof REVOKE_WHEN)[number],
    why: 'superseded' as (typeof REVOCATION_REASONS)[number],
    first: '' as number | string,
    perMinute: '' as number | string,
  });
  const { scope, revoke, first, perMinute, ...options } = form.values;
  const domains = useQuery(trpc.people.domains.queryOptions());
  const count = useQuery(trpc.issuance.countReissue.queryOptions({ scope: parseScope(scope) }));
  const toNumberOrNull = (value: string | number): number | null => (value === '' ? null : Number(value));
  const start = async (reason: string): Promise<void> => {
    const plan = {
      scope: parseScope(scope),
      revoke,
      first: toNumberOrNull(first),
      perMinute: toNumberOrNull(perMinute),
      ...options,
      reason,
    };
    await api.issuance.beginReissue.mutate(plan).catch(redirectForApproval);
  };
  const formerIssuers = authorities.filter(
    ({ purpose, issues }) => purpose !== 'servers' && !issues.includes('people'),
  );
  return (
    <ReasonDialog
      title={t('reissue.begin')}
      explanation={t('reissue.beginText')}
      blocked={count.data === 0}
      onClose={onClose}
      onConfirm={start}
      invalidates={[trpc.issuance.reissue, trpc.issuance.countReissue]}
    >
      <SelectField
        label={t('reissue.whom')}
        {...form.field('scope')}
        data={[
          { value: 'all', label: t('reissue.everybody') },
          ...(domains.data ?? []).map(({ domain }) => ({ value: `domain/${domain}`, label: domain })),
          ...formerIssuers.map(({ authorityId, name }) => ({
            value: `authority/${authorityId}`,
            label: t('reissue.byAuthority', { name }),
          })),
        ]}
      />
      {count.data !== undefined && <BodyText>{t('reissue.people', { count: count.data })}</BodyText>}
      <OrderForecast reissue={parseScope(scope)} />
      <Switch
        label={t('reissue.keepKeys')}
        description={t('reissue.keepKeysHelp')}
        {...form.checkbox('keepKeys')}
      />
      <SelectField
        label={t('reissue.revoke')}
        {...form.field('revoke')}
        data={REVOKE_WHEN.map((value) => ({ value, label: t(`reissue.revokeWhen.${value}`) }))}
      />
      {revoke !== 'never' && (
        <SelectField
          label={t('revocation.label')}
          {...form.field('why')}
          data={REVOCATION_REASONS.map((value) => ({ value, label: t(`revocation.${value}`) }))}
        />
      )}
      <NumberInput
        label={t('reissue.first')}
        description={t('reissue.firstHelp')}
        {...INPUTS.issuance.beginReissue.first}
        {...form.field('first')}
      />
      <NumberInput
        label={t('reissue.perMinute')}
        {...INPUTS.issuance.beginReissue.perMinute}
        {...form.field('perMinute')}
      />
    </ReasonDialog>
  );
}
