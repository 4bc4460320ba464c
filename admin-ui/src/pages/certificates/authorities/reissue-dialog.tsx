/** Starts a bulk reissue: chooses who gets new certificates, at what rate, and what happens to the old ones. */

import { NumberInput, Switch } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { CaRow } from '#ui/api/types.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useApprovalRedirect } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { OrderForecast } from './order-forecast.tsx';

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

export function ReissueDialog({ authorities, onClose }: { authorities: readonly CaRow[]; onClose(): void }) {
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
