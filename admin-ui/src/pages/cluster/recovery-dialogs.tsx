/** The dialogs that start and cancel a recovery from a lost quorum. Each recovery increases the cluster's generation. */

import { Checkbox, Stack, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ClusterStatus } from '#ui/api/types.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { KeyLossNotice } from './key-loss-notice.tsx';

/** Starts a new generation on this gateway after most voters are permanently lost. The operator confirms which members are down. */
export function RecoverDialog({ status, onClose }: { status: ClusterStatus; onClose(): void }) {
  const { t } = useTranslation();
  const [deadNodes, setDeadNodes] = useState<string[]>([]);
  const others = status.members.filter(({ isSelf }) => !isSelf);
  /** An external etcd can lose its data even while all gateways are up. */
  const isExternal = status.external !== '';
  const selfName = status.members.find(({ isSelf }) => isSelf)?.name ?? '';
  const form = useForm({ name: '', password: '', code: '' });
  const policy = useQuery(trpc.approvals.policy.queryOptions());
  const needsApproval = policy.data?.demandedFor.includes('recover-cluster') ?? false;
  const plan = useQuery(trpc.cluster.recoverPlan.queryOptions(undefined, { gcTime: 0 }));
  return (
    <ReasonDialog
      {...dialogTexts(t, 'cluster.recover', { generation: status.generation + 1 })}
      confirmationText={selfName}
      dangerous
      blocked={deadNodes.length === 0 && !isExternal}
      onClose={onClose}
      onConfirm={(reason) =>
        api.cluster.recover.mutate({
          confirmDead: deadNodes,
          ...(needsApproval && { second: form.values }),
          reason,
        })
      }
      success={t('cluster.recover.done')}
      invalidates={CLUSTER_QUERIES}
    >
      <Stack gap="sm">
        <Notice tone="bad" title={t('cluster.recover.sure')}>
          {t('cluster.recover.sureText')}
        </Notice>
        <QueryResult query={plan}>
          {({ upToDateAtMs }) => (
            <Notice tone="warn" title={t('cluster.recover.missed', { time: formatDateTime(upToDateAtMs) })}>
              {t('cluster.recover.missedText')}
            </Notice>
          )}
        </QueryResult>
        <Checkbox.Group label={t('cluster.recover.dead')} value={deadNodes} onChange={setDeadNodes}>
          <Stack gap="xs" mt="xs">
            {others.map(({ node, name, site }) => (
              <Checkbox key={node} value={node} label={site === '' ? name : `${name} (${site})`} />
            ))}
          </Stack>
        </Checkbox.Group>
        <KeyLossNotice members={others.filter(({ node }) => deadNodes.includes(node))} />
        <BodyText>{t(isExternal ? 'cluster.recover.external' : 'cluster.recover.follow')}</BodyText>
        {needsApproval && <ApproverFields form={form} />}
      </Stack>
    </ReasonDialog>
  );
}

/** The second operator approves by entering their credentials here. */
function ApproverFields({ form }: { form: Form<{ name: string; password: string; code: string }> }) {
  const { t } = useTranslation();
  return (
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
  );
}

export function CancelRecoveryDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      {...dialogTexts(t, 'cluster.callOff')}
      onClose={onClose}
      onConfirm={(reason) => api.cluster.recover.mutate({ confirmDead: [], cancel: true, reason })}
      success={t('cluster.callOff.done')}
      invalidates={CLUSTER_QUERIES}
    />
  );
}
