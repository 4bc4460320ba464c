/** Confirms the permanent removal of a member. The cluster carries it out whether or not the page stays open. */
import { Checkbox, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { ClusterMember } from '../../api/types.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { toast } from '../../components/toast.tsx';
import { useForm } from '../../components/use-form.ts';
import { StepList } from './step-list.tsx';

interface RemoveDialogProps {
  readonly member: ClusterMember;
  readonly members: readonly ClusterMember[];
  /** The cluster uses an external etcd. */
  readonly isExternal: boolean;
  onClose(): void;
}

const VOTERS_OF_PAIR = 3; // Removing one of three voters can leave a voter and a standby.

export function RemoveDialog({ member, members, isExternal, onClose }: RemoveDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ withoutDrain: false, toPair: false });
  const { withoutDrain, toPair } = form.values;
  const { name, node, role, alive, isSelf } = member;
  const isOnline = role !== 'witness' && (alive === true || isSelf);
  const drains = isOnline && !withoutDrain;
  const voters = members.filter(({ role }) => role === 'voter').length;
  const mayBePair = role === 'voter' && voters === VOTERS_OF_PAIR;
  const steps = stepsOf(member, { isOnline, drains, isExternal });
  const remove = async (reason: string): Promise<void> => {
    const { leaves } = await api.cluster.takeOut.mutate({ member: node, toPair, withoutDrain, reason });
    toast(t(leaves ? 'cluster.remove.begun' : 'cluster.remove.done', { name }));
  };
  return (
    <ReasonDialog
      title={t('cluster.remove.title', { name })}
      explanation={t('cluster.remove.text')}
      action={t('cluster.remove.action')}
      word={name}
      dangerous
      onClose={onClose}
      onConfirm={remove}
      invalidates={[['cluster']]}
    >
      <Stack gap="sm">
        <StepList steps={steps.map((step) => t(`cluster.remove.step.${step}`, { name }))} />
        {isOnline && <Checkbox label={t('cluster.remove.withoutDrain')} {...form.checkbox('withoutDrain')} />}
        {mayBePair && <Checkbox label={t('cluster.remove.toPair')} {...form.checkbox('toPair')} />}
      </Stack>
    </ReasonDialog>
  );
}

/** The translation keys of the removal's steps, in order. */
function stepsOf(
  { role, isSelf }: ClusterMember,
  { isOnline, drains, isExternal }: { isOnline: boolean; drains: boolean; isExternal: boolean },
): string[] {
  const isGateway = role !== 'witness';
  const messagesStep = drains ? 'drain' : isOnline ? 'later' : 'adopted';
  return [
    ...(isGateway ? [messagesStep] : []),
    isExternal ? 'external' : 'out',
    ...(isGateway ? ['key'] : []),
    ...(isSelf ? ['self'] : []),
  ];
}
