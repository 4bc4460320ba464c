/** How the cluster is, what is under way, and who belongs to it. */

import { Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { ClusterStatus } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import type { Tone } from '../../components/mark.tsx';
import { Notice } from '../../components/notice.tsx';
import { RowList } from '../../components/row-list.tsx';
import { Surface } from '../../components/surface.tsx';
import type { ClusterDialog } from './cluster-dialogs.tsx';
import { ClusterFacts } from './cluster-facts.tsx';
import { ConditionNotice } from './condition-notice.tsx';
import { CopiesCard } from './copies-card.tsx';
import { DepartureNotice } from './departure-notice.tsx';
import { MemberItem } from './member-row.tsx';
import { ReplacementNotice } from './replacement-notice.tsx';

interface MembersProps {
  readonly status: ClusterStatus;
  onOpen(dialog: ClusterDialog): void;
}

/** Only the loss of the majority is a reason to go on without the others. */
const RECOVERABLE: readonly ClusterStatus['condition'][] = ['no-majority', 'cut-off', 'pair-apart'];

export function Members({ status, onOpen }: MembersProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { condition, departure, members, reason, replacement, writable } = status;
  const nameOf = (node: string): string => members.find((member) => member.node === node)?.name ?? node;
  const opens = (procedure: string, dialog: ClusterDialog): (() => void) | null =>
    can(procedure) ? () => onOpen(dialog) : null;
  return (
    <Stack gap="lg">
      {condition !== null && <ConditionNotice condition={condition} members={members} reason={reason} />}
      <Recovery status={status} onOpen={onOpen} />
      {departure !== null && (
        <DepartureNotice
          departure={departure}
          canStay={can('cluster.drain') && replacement?.node !== departure.node}
        />
      )}
      {replacement !== null && (
        <ReplacementNotice
          replacement={replacement}
          onResume={opens('cluster.replace', { kind: 'follow' })}
          onEnd={opens('cluster.endReplacement', { kind: 'end-replacement' })}
        />
      )}
      <Sentences status={status} nameOf={nameOf} />
      <Surface title={t('cluster.members')} flush>
        <RowList
          name={t('cluster.members')}
          rows={members}
          columns={[
            { label: t('list.name'), value: (row) => row.name },
            { label: t('list.id'), value: (row) => row.node },
            { label: t('list.site'), value: (row) => row.site, filter: true },
          ]}
          line={(member) => {
            const { node, isSelf } = member;
            const canRemove = members.length > 1;
            const canReplace = canRemove && !isSelf && writable && replacement === null;
            const isGateway = (one: typeof member): boolean => one.role !== 'witness';
            const canDrain =
              isGateway(member) && members.filter(isGateway).length > 1 && writable && departure === null;
            return (
              <MemberItem
                key={node}
                member={member}
                members={members}
                onDrain={canDrain ? opens('cluster.drain', { kind: 'drain', node }) : null}
                onRemove={canRemove ? opens('cluster.remove', { kind: 'remove', node }) : null}
                onReplace={canReplace ? opens('cluster.replace', { kind: 'replace', node }) : null}
              />
            );
          }}
        />
      </Surface>
      <CopiesCard />
      <ClusterFacts status={status} />
    </Stack>
  );
}

/** The way on without a majority, or back from it while that is possible. */
function Recovery({ status, onOpen }: MembersProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { condition, external, writable, mayCallOff } = status;
  const isRecoverable = RECOVERABLE.includes(condition) || (external !== '' && !writable);
  if (!can('cluster.recover') || !(isRecoverable || mayCallOff)) return null;
  return (
    <Group>
      <SecondaryButton onClick={() => onOpen({ kind: mayCallOff ? 'call-off' : 'recover' })}>
        {t(mayCallOff ? 'cluster.callOff.action' : 'cluster.recover.action')}
      </SecondaryButton>
    </Group>
  );
}

/** What the gateway says itself: steps under way, what to look at, histories that were brought back. */
function Sentences({ status, nameOf }: { status: ClusterStatus; nameOf: (node: string) => string }) {
  const { t } = useTranslation();
  const { progress, warnings, advice, divergences } = status;
  const notices = (texts: readonly string[], tone: Tone, title: string) =>
    texts.map((text) => (
      <Notice key={text} tone={tone} title={title}>
        {text}
      </Notice>
    ));
  return (
    <>
      {notices(progress, 'calm', t('cluster.progress'))}
      {notices(warnings, 'warn', t('cluster.warning'))}
      {notices(advice, 'calm', t('cluster.advice'))}
      {divergences.map(({ node, generation, from, events }) => (
        <Notice
          key={`${node} ${generation}`}
          tone="warn"
          title={t('cluster.divergence.title', { node: nameOf(node) })}
        >
          {t('cluster.divergence.text', { count: events, generation, from })}
        </Notice>
      ))}
    </>
  );
}
