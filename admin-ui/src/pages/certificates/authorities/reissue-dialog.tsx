/** Who gets new certificates, how fast, and what becomes of the old ones. */
import { NumberInput, Select, Switch } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { domainsQuery } from '../../../api/queries.ts';
import type { AuthorityRow } from '../../../api/types.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { BodyText } from '../../../components/text.tsx';
import { useApprovalRedirect } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';

type Plan = Parameters<typeof api.issuance.beginReissue.mutate>[0];
const REVOKE = ['at-end', 'at-once', 'never'] as const;
const WHY = ['superseded', 'cACompromise', 'keyCompromise', 'affiliationChanged', 'unspecified'] as const;

interface ReissueDialogProps {
  readonly authorities: readonly AuthorityRow[];
  onClose(): void;
}

function scopeOf(value: string): Plan['scope'] {
  const [kind, name = ''] = value.split('/');
  if (kind === 'domain') return { kind, domain: name };
  return kind === 'authority' ? { kind, authorityId: name } : { kind: 'all' };
}

export function ReissueDialog({ authorities, onClose }: ReissueDialogProps) {
  const { t } = useTranslation();
  const redirectForApproval = useApprovalRedirect();
  const form = useForm({
    whom: 'all',
    keepKeys: false,
    revoke: 'at-end' as (typeof REVOKE)[number],
    why: 'superseded' as (typeof WHY)[number],
    first: '' as number | string,
    perMinute: '' as number | string,
  });
  const { whom, revoke, first, perMinute, ...options } = form.values;
  const domains = useQuery(domainsQuery);
  const count = useQuery({
    queryKey: ['reissue', 'count', whom],
    queryFn: () => api.issuance.countReissue.query({ scope: scopeOf(whom) }),
  });
  const numberOf = (value: string | number): number | null => (value === '' ? null : Number(value));
  const begin = async (reason: string): Promise<void> => {
    const plan = {
      scope: scopeOf(whom),
      revoke,
      first: numberOf(first),
      perMinute: numberOf(perMinute),
      ...options,
      reason,
    };
    await api.issuance.beginReissue.mutate(plan).catch(redirectForApproval);
  };
  const old = authorities.filter(
    ({ purpose, issues }) => purpose !== 'servers' && !issues.includes('people'),
  );
  return (
    <ReasonDialog
      title={t('reissue.begin')}
      explanation={t('reissue.beginText')}
      blocked={count.data === 0}
      onClose={onClose}
      onConfirm={begin}
      invalidates={[['reissue']]}
    >
      <Select
        label={t('reissue.whom')}
        {...form.field('whom')}
        data={[
          { value: 'all', label: t('reissue.everybody') },
          ...(domains.data ?? []).map(({ domain }) => ({ value: `domain/${domain}`, label: domain })),
          ...old.map(({ authorityId, name }) => ({
            value: `authority/${authorityId}`,
            label: t('reissue.byAuthority', { name }),
          })),
        ]}
      />
      {count.data !== undefined && <BodyText>{t('reissue.people', { count: count.data })}</BodyText>}
      <Switch
        label={t('reissue.keepKeys')}
        description={t('reissue.keepKeysHelp')}
        {...form.checkbox('keepKeys')}
      />
      <Select
        label={t('reissue.revoke')}
        {...form.field('revoke')}
        data={REVOKE.map((value) => ({ value, label: t(`reissue.revokeWhen.${value}`) }))}
      />
      {revoke !== 'never' && (
        <Select
          label={t('revocation.label')}
          {...form.field('why')}
          data={WHY.map((value) => ({ value, label: t(`revocation.${value}`) }))}
        />
      )}
      <NumberInput
        label={t('reissue.first')}
        description={t('reissue.firstHelp')}
        min={1}
        {...form.field('first')}
      />
      <NumberInput label={t('reissue.perMinute')} min={1} {...form.field('perMinute')} />
    </ReasonDialog>
  );
}
