/** The cluster's condition, its operations in progress and its members. The generation increases with each recovery from a lost quorum. */

import { DataList, Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { ClusterCondition, ClusterMember, ClusterStatus, MemberSummary } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText, DataListEntry, type Tone } from '#ui/components/text.tsx';
import { AlertList } from '#ui/pages/system/alerts/alert-text.tsx';
import type { ClusterDialog } from './cluster-dialogs.tsx';
import { CONDITION_TONES, offlineNames } from './cluster-state.tsx';
import { CopiesCard } from './copies-card.tsx';
import { DepartureNotice } from './departure-notice.tsx';
import { HistoryCard } from './history-copies.tsx';
import { type MemberAction, MemberMenu, memberColumns } from './member-row.tsx';
import { ReplacementNotice } from './replacement-dialog.tsx';
import { SwitchoverNotice } from './switchover.tsx';
import { useOverview } from './use-overview.ts';

interface ConditionNoticeProps {
  readonly condition: ClusterCondition;
  readonly members: readonly MemberSummary[];
  /** The server's reason why changes are impossible, or empty if they are possible. */
  readonly reason: string;
}

/** Explains the cluster's condition: its effect on mail and on changes, and what to do. */
function ConditionNotice({ condition, members, reason }: ConditionNoticeProps) {
  const { t } = useTranslation();
  const names = offlineNames(members).join(', ');
  return (
    <Notice tone={CONDITION_TONES[condition]} title={t(`clusterCondition.${condition}.title`, { names })}>
      <Stack gap={4}>
        {(['mail', 'changes'] as const).map((aspect) => (
          <BodyText key={aspect}>
            <b>{t(`clusterCondition.${aspect}`)}</b> {t(`clusterCondition.${condition}.${aspect}`, { names })}
          </BodyText>
        ))}
        {reason !== '' && <BodyText>{t('clusterCondition.reason', { reason })}</BodyText>}
      </Stack>
    </Notice>
  );
}

interface MembersProps {
  readonly status: ClusterStatus;
  onOpen(dialog: ClusterDialog): void;
}

/** Only the loss of quorum justifies continuing without the other members. */
const RECOVERABLE_CONDITIONS: readonly ClusterStatus['condition'][] = [
  'no-majority',
  'cut-off',
  'pair-apart',
];

export function Members({ status, onOpen }: MembersProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { condition, departure, members, reason, replacement, switchover } = status;
  const createDialogOpener = (procedure: string, dialog: ClusterDialog): (() => void) | null =>
    can(procedure) ? () => onOpen(dialog) : null;
  const overview = useOverview().data;
  // The notices below already cover the condition and a drain.
  const coveredCodes = [condition, 'log-not-writable', 'gateway-leaving', 'member-drained'];
  const alerts = overview?.clusterAlarms ?? [];
  const showsCondition = condition !== null && (condition !== 'well' || alerts.length === 0);
  return (
    <Stack gap="lg">
      {showsCondition && <ConditionNotice condition={condition} members={members} reason={reason} />}
      <AlertList alerts={alerts.filter(({ code }) => !coveredCodes.includes(code))} currentPage="/cluster" />
      <Recovery status={status} onOpen={onOpen} />
      {departure !== null && (
        <DepartureNotice
          departure={departure}
          canCancel={can('cluster.drain') && replacement?.node !== departure.node}
        />
      )}
      {replacement !== null && (
        <ReplacementNotice
          replacement={replacement}
          onResume={createDialogOpener('cluster.replace', { kind: 'replacement-progress' })}
          onEnd={createDialogOpener('cluster.endReplacement', { kind: 'end-replacement' })}
        />
      )}
      {switchover !== null && <SwitchoverNotice switchover={switchover} />}
      <StatusNotices status={status} />
      <DataTable
        name={t('cluster.members')}
        title={t('cluster.members')}
        rows={members}
        columns={memberColumns(members, t)}
        rowKey={(member) => member.node}
        rowActions={(member) => (
          <MemberMenu
            name={member.name}
            actions={possibleActions(member, status).filter((action) => can(`cluster.${action}`))}
            onAction={(kind) => onOpen({ kind, node: member.node })}
          />
        )}
      />
      <CopiesCard />
      <HistoryCard />
      <ClusterDetails status={status} />
    </Stack>
  );
}

/** The actions that the state of the cluster allows, regardless of the operator's permissions. */
function possibleActions(member: ClusterMember, status: ClusterStatus): MemberAction[] {
  const { members, writable, departure, replacement, switchover } = status;
  const canRemove = members.length > 1;
  const canReplace = canRemove && !member.isSelf && writable && replacement === null;
  const isGateway = (candidate: ClusterMember): boolean => candidate.role !== 'witness';
  const canDrain =
    isGateway(member) && members.filter(isGateway).length > 1 && writable && departure === null;
  const isPair = members.length === 2 && members.some(({ role }) => role === 'voter');
  const isSwitching = switchover !== null && switchover.stage !== 'undone';
  const canSwitch = isPair && member.role !== 'voter' && writable && !isSwitching;
  const available = {
    switchover: canSwitch,
    replace: canReplace,
    drain: canDrain,
    remove: canRemove,
  };
  return (Object.keys(available) as MemberAction[]).filter((action) => available[action]);
}

/** Offers to recover from the loss of quorum, or to cancel a recovery while that is still possible. */
function Recovery({ status, onOpen }: MembersProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { condition, external, writable, mayCallOff: canCancelRecovery } = status;
  const isRecoverable = RECOVERABLE_CONDITIONS.includes(condition) || (external !== '' && !writable);
  if (!can('cluster.recover') || !(isRecoverable || canCancelRecovery)) return null;
  return (
    <Group>
      <SecondaryButton onClick={() => onOpen({ kind: canCancelRecovery ? 'cancel-recovery' : 'recover' })}>
        {t(canCancelRecovery ? 'cluster.callOff.action' : 'cluster.recover.action')}
      </SecondaryButton>
    </Group>
  );
}

/** The server's own notices: progress, warnings and advice. */
function StatusNotices({ status }: { status: ClusterStatus }) {
  const { t } = useTranslation();
  const { progress, warnings, advice } = status;
  const renderNotices = (texts: readonly string[], tone: Tone, title: string) =>
    texts.map((text) => (
      <Notice key={text} tone={tone} title={title}>
        {text}
      </Notice>
    ));
  return (
    <>
      {renderNotices(progress, 'calm', t('cluster.progress'))}
      {renderNotices(warnings, 'warn', t('cluster.warning'))}
      {renderNotices(advice, 'calm', t('cluster.advice'))}
    </>
  );
}

/** This gateway's role and the cluster's identity. */
function ClusterDetails({ status }: { status: ClusterStatus }) {
  const { t } = useTranslation();
  const role = status.members.find(({ isSelf }) => isSelf)?.role;
  const renderItem = (label: string, value: React.ReactNode) => (
    <DataListEntry label={t(`cluster.fact.${label}`)}>{value}</DataListEntry>
  );
  return (
    <Surface title={t('cluster.thisOne')}>
      <DataList labelWidth={140}>
        {role !== undefined &&
          renderItem('role', `${t(`clusterRole.${role}.name`)}: ${t(`clusterRole.${role}.does`)}`)}
        {renderItem('generation', status.generation)}
        {status.external !== '' && renderItem('external', status.external)}
        {renderItem('id', <code>{status.clusterId}</code>)}
      </DataList>
    </Surface>
  );
}
