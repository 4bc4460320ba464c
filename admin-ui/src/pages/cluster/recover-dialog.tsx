/** Starts a new generation on this gateway after most voters are permanently lost. The operator confirms which members are down. */
import { Checkbox, Stack, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { approvalPolicyQuery } from '../../api/queries.ts';
import type { ClusterStatus } from '../../api/types.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { Notice } from '../../components/notice.tsx';
import { BodyText } from '../../components/text.tsx';
import { useForm } from '../../components/use-form.ts';

export function RecoverDialog({ status, onClose }: { status: ClusterStatus; onClose(): void }) {
  const { t } = useTranslation();
  const [dead, setDead] = useState<string[]>([]);
  const others = status.members.filter(({ isSelf }) => !isSelf);
  /** An external etcd can lose its data even while all gateways are up. */
  const isExternal = status.external !== '';
  const self = status.members.find(({ isSelf }) => isSelf)?.name ?? '';
  const form = useForm({ name: '', password: '', code: '' });
  const policy = useQuery(approvalPolicyQuery);
  const needsApproval = policy.data?.demandedFor.includes('recover-cluster') ?? false;
  return (
    <ReasonDialog
      title={t('cluster.recover.title')}
      explanation={t('cluster.recover.text', { generation: status.generation + 1 })}
      action={t('cluster.recover.action')}
      word={self}
      dangerous
      blocked={dead.length === 0 && !isExternal}
      onClose={onClose}
      onConfirm={(reason) =>
        api.cluster.recover.mutate({
          confirmDead: dead,
          ...(needsApproval && { second: form.values }),
          reason,
        })
      }
      success={t('cluster.recover.done')}
      invalidates={[['cluster']]}
    >
      <Stack gap="sm">
        <Notice tone="bad" title={t('cluster.recover.sure')}>
          {t('cluster.recover.sureText')}
        </Notice>
        <Checkbox.Group label={t('cluster.recover.dead')} value={dead} onChange={setDead}>
          <Stack gap="xs" mt="xs">
            {others.map(({ node, name, site }) => (
              <Checkbox key={node} value={node} label={site === '' ? name : `${name} (${site})`} />
            ))}
          </Stack>
        </Checkbox.Group>
        <BodyText>{t(isExternal ? 'cluster.recover.external' : 'cluster.recover.follow')}</BodyText>
        {needsApproval && (
          <>
            <TextInput
              label={t('cluster.recover.second')}
              description={t('cluster.recover.secondText')}
              {...form.field('name')}
              autoComplete="off"
              required
            />
            <TextInput
              type="password"
              label={t('cluster.recover.secondPassword')}
              {...form.field('password')}
              autoComplete="off"
              required
            />
            <TextInput
              label={t('secondStep.ofSecond')}
              autoComplete="off"
              inputMode="numeric"
              {...form.field('code')}
            />
          </>
        )}
      </Stack>
    </ReasonDialog>
  );
}
