/** Removes a member from the cluster. A witness only votes. A pair is a cluster of one voter and one standby. */

import { Checkbox, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import type { ClusterMember } from '#ui/api/types.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { DivergenceLossNotice } from './divergence-card.tsx';
import { HistoryLossNotice } from './history-copies.tsx';
import { KeyLossNotice } from './key-loss-notice.tsx';
import { StepList } from './operation-progress.tsx';

const VOTERS_BEFORE_PAIR = 3; // Removing one of three voters can leave a voter and a standby.

interface RemoveDialogProps {
  readonly member: ClusterMember;
  readonly members: readonly ClusterMember[];
  /** The cluster uses an external etcd. */
  readonly isExternal: boolean;
  onClose(): void;
}

/** Confirms the permanent removal of a member. The cluster carries it out whether or not the page stays open. */
export function RemoveDialog({ member, members, isExternal, onClose }: RemoveDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ withoutDrain: false, toPair: false });
  const { withoutDrain, toPair } = form.values;
  const { name, node, role, alive, isSelf } = member;
  const isOnline = role !== 'witness' && (alive === true || isSelf);
  const shouldDrain = isOnline && !withoutDrain;
  const voterCount = members.filter(({ role }) => role === 'voter').length;
  const canShrinkToPair = role === 'voter' && voterCount === VOTERS_BEFORE_PAIR;
  const steps = removalSteps(member, { isOnline, shouldDrain, isExternal });
  const remove = async (reason: string): Promise<void> => {
    const result = await api.cluster.takeOut.mutate({ member: node, toPair, withoutDrain, reason });
    toast(t(result.leaves ? 'cluster.remove.begun' : 'cluster.remove.done', { name }));
  };
  return (
    <ReasonDialog
      {...dialogTexts(t, 'cluster.remove', { name })}
      confirmationText={name}
      dangerous
      onClose={onClose}
      onConfirm={remove}
      invalidates={CLUSTER_QUERIES}
    >
      <Stack gap="sm">
        <StepList steps={steps.map((step) => t(`cluster.remove.step.${step}`, { name }))} />
        <HistoryLossNotice member={member} isDrained={shouldDrain} />
        <DivergenceLossNotice member={member} />
        <KeyLossNotice members={[member]} />
        {isOnline && <Checkbox label={t('cluster.remove.withoutDrain')} {...form.checkbox('withoutDrain')} />}
        {canShrinkToPair && <Checkbox label={t('cluster.remove.toPair')} {...form.checkbox('toPair')} />}
      </Stack>
    </ReasonDialog>
  );
}

/** The translation keys of the removal's steps, in order. */
function removalSteps(
  { role, isSelf }: ClusterMember,
  { isOnline, shouldDrain, isExternal }: { isOnline: boolean; shouldDrain: boolean; isExternal: boolean },
): string[] {
  const isGateway = role !== 'witness';
  const undrainedStep = isOnline ? 'later' : 'adopted';
  const messagesStep = shouldDrain ? 'drain' : undrainedStep;
  return [
    ...(isGateway ? [messagesStep] : []),
    ...(shouldDrain ? ['history'] : []),
    isExternal ? 'external' : 'out',
    ...(isGateway ? ['key', 'tls'] : []),
    ...(isSelf ? ['self'] : []),
  ];
}
