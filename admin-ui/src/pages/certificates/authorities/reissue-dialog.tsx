/** Who gets new certificates, how fast, and what becomes of the old ones. */
import { NumberInput, Select, Switch, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api, isApiError } from '../../../api/client.ts';
import type { AuthorityRow } from '../../../api/types.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { toast } from '../../../components/toast.tsx';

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
  const navigate = useNavigate();
  const [whom, setWhom] = useState('all');
  const [keepKeys, setKeepKeys] = useState(false);
  const [revoke, setRevoke] = useState<(typeof REVOKE)[number]>('at-end');
  const [why, setWhy] = useState<(typeof WHY)[number]>('superseded');
  const [first, setFirst] = useState<number | null>(null);
  const [perMinute, setPerMinute] = useState<number | null>(null);
  const domains = useQuery({ queryKey: ['domains'], queryFn: () => api.people.domains.query() });
  const count = useQuery({
    queryKey: ['reissue', 'count', whom],
    queryFn: () => api.issuance.countReissue.query({ scope: scopeOf(whom) }),
  });
  const numberOf = (value: string | number): number | null => (value === '' ? null : Number(value));
  const begin = async (reason: string): Promise<void> => {
    const plan = { scope: scopeOf(whom), keepKeys, revoke, why, first, perMinute, reason };
    try {
      await api.issuance.beginReissue.mutate(plan);
    } catch (error) {
      if (!isApiError(error) || error.data?.refusal !== 'needs-consent') throw error;
      toast(t('approvals.asked'));
      void navigate({ to: '/approvals' });
    }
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
        allowDeselect={false}
        value={whom}
        onChange={(value) => setWhom(value ?? 'all')}
        data={[
          { value: 'all', label: t('reissue.everybody') },
          ...(domains.data ?? []).map(({ domain }) => ({ value: `domain/${domain}`, label: domain })),
          ...old.map(({ authorityId, name }) => ({
            value: `authority/${authorityId}`,
            label: t('reissue.byAuthority', { name }),
          })),
        ]}
      />
      {count.data !== undefined && <Text size="sm">{t('reissue.people', { count: count.data })}</Text>}
      <Switch
        label={t('reissue.keepKeys')}
        description={t('reissue.keepKeysHelp')}
        checked={keepKeys}
        onChange={(event) => setKeepKeys(event.currentTarget.checked)}
      />
      <Select
        label={t('reissue.revoke')}
        allowDeselect={false}
        value={revoke}
        onChange={(value) => setRevoke((value ?? 'at-end') as typeof revoke)}
        data={REVOKE.map((value) => ({ value, label: t(`reissue.revokeWhen.${value}`) }))}
      />
      {revoke !== 'never' && (
        <Select
          label={t('revocation.label')}
          allowDeselect={false}
          value={why}
          onChange={(value) => setWhy((value ?? 'superseded') as typeof why)}
          data={WHY.map((value) => ({ value, label: t(`revocation.${value}`) }))}
        />
      )}
      <NumberInput
        label={t('reissue.first')}
        description={t('reissue.firstHelp')}
        min={1}
        value={first ?? ''}
        onChange={(value) => setFirst(numberOf(value))}
      />
      <NumberInput
        label={t('reissue.perMinute')}
        min={1}
        value={perMinute ?? ''}
        onChange={(value) => setPerMinute(numberOf(value))}
      />
    </ReasonDialog>
  );
}
