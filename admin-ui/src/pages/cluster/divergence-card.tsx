/**
 * Diverged events: changes that were lost in a recovery and still exist on a gateway that has rejoined.
 * An operator can view, merge or dismiss them.
 */

import { Button, Checkbox, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ClusterMember, DivergedEventRow, Divergence } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatNumber } from '#ui/components/format.tsx';
import { Card } from '#ui/components/layout.tsx';
import { PagedTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { eventColumns } from '#ui/pages/audit-log/event-table.tsx';
import { StepList } from './operation-progress.tsx';

type Counts = NonNullable<Divergence['contents']>['pending'];

interface DialogProps {
  readonly divergence: Divergence;
  onClose(): void;
}

/** Polls only while the diverged events are unreachable, since each request reads them all. */
const UNREACHABLE_POLL_MS = 5_000;
const QUERIES = [...CLUSTER_QUERIES, trpc.divergences];

const formatCounts = (t: TFunction, counts: Counts): string[] =>
  counts.map(({ kind, count }) => `${t(`diverged.kind.${kind}`)}: ${formatNumber(count)}`);

function useDivergences() {
  const can = useCan();
  return useQuery(
    trpc.divergences.list.queryOptions(undefined, {
      enabled: can('divergences.list'),
      refetchInterval: ({ state }) =>
        state.data?.some(({ contents }) => !contents) ? UNREACHABLE_POLL_MS : false,
    }),
  );
}

/** For a gateway that is about to be removed. No other gateway has a copy of its diverged events. */
export function DivergenceLossNotice({ member: { name, role } }: { member: ClusterMember }) {
  const { t } = useTranslation();
  const { data = [] } = useDivergences();
  const isAtRisk = data.some(
    ({ gateway, contents }) => contents === null || (gateway === name && contents.pending.length > 0),
  );
  return (
    isAtRisk && role !== 'witness' && <Notice tone="bad">{t('diverged.beforeRemoval', { name })}</Notice>
  );
}

export function DivergenceCards() {
  const { t } = useTranslation();
  const { data, error } = useDivergences();
  if (data === undefined) return <LoadFailure title={t('diverged.title')} error={error} />;
  return data.map((divergence) => <DivergenceCard key={divergence.id} divergence={divergence} />);
}

function DivergenceCard({ divergence }: { divergence: Divergence }) {
  const { t } = useTranslation();
  const can = useCan();
  const [dialog, setDialog] = useState<'events' | 'merge' | 'dismiss' | null>(null);
  const { id, events, contents } = divergence;
  const props = { divergence, onClose: () => setDialog(null) };
  return (
    <Card title={t('diverged.title')} gap="md">
      <BodyText>{t('diverged.text', { id, count: events })}</BodyText>
      <Contents divergence={divergence} />
      <Group>
        {can('divergences.merge') && contents !== null && contents.pending.length > 0 && (
          <Button onClick={() => setDialog('merge')}>{t('diverged.merge.action')}</Button>
        )}
        {can('divergences.events') && contents !== null && (
          <SecondaryButton onClick={() => setDialog('events')}>{t('diverged.events.action')}</SecondaryButton>
        )}
        {can('divergences.dismiss') && (
          <SecondaryButton onClick={() => setDialog('dismiss')}>
            {t('diverged.dismiss.action')}
          </SecondaryButton>
        )}
      </Group>
      {dialog === 'events' && <EventsDialog {...props} />}
      {dialog === 'merge' && <MergeDialog {...props} />}
      {dialog === 'dismiss' && <DismissDialog {...props} />}
    </Card>
  );
}

function Contents({ divergence: { contents, gateway } }: { divergence: Divergence }) {
  const { t } = useTranslation();
  if (contents === null) return <Notice tone="warn">{t('diverged.unreachable')}</Notice>;
  const { pending, conflicts } = contents;
  return (
    <>
      {pending.length === 0 ? (
        <BodyText>{t('diverged.nothingPending')}</BodyText>
      ) : (
        <Notice tone="warn" title={t('diverged.pending', { gateway })}>
          <StepList steps={formatCounts(t, pending)} />
        </Notice>
      )}
      {conflicts.length > 0 && (
        <Notice tone="bad" title={t('diverged.conflicts')}>
          <StepList steps={formatCounts(t, conflicts)} />
        </Notice>
      )}
    </>
  );
}

function EventsDialog({ divergence: { id }, onClose }: DialogProps) {
  const { t } = useTranslation();
  return (
    <Dialog opened onClose={onClose} title={t('diverged.title')} size="xl">
      <Stack gap="sm">
        <BodyText>{t('diverged.events.text')}</BodyText>
        <PagedTable<DivergedEventRow>
          name={t('diverged.title')}
          placeholder={t('diverged.events.search')}
          columns={[
            ...eventColumns<DivergedEventRow>(t),
            { label: t('diverged.events.state'), value: ({ state }) => t(`diverged.state.${state}`) },
          ]}
          rowKey={({ position }) => position}
          empty={t('diverged.events.none')}
          pageQuery={({ order: _, ...page }) => trpc.divergences.events.queryOptions({ ...page, id })}
        />
      </Stack>
    </Dialog>
  );
}

function MergeDialog({ divergence, onClose }: DialogProps) {
  const { t } = useTranslation();
  const [problems, setProblems] = useState<readonly string[]>([]);
  async function merge(reason: string): Promise<void> {
    const result = await api.divergences.merge.mutate({ id: divergence.id, reason });
    if (result.pending.length > 0)
      return setProblems([...formatCounts(t, result.pending), ...result.problems]);
    toast(t(result.conflicts.length === 0 ? 'diverged.merge.done' : 'diverged.merge.doneExceptConflicts'));
    onClose();
  }
  return (
    <ReasonDialog
      {...dialogTexts(t, 'diverged.merge')}
      staysOpen
      onClose={onClose}
      onConfirm={merge}
      invalidates={QUERIES}
    >
      {problems.length === 0 ? (
        <Contents divergence={divergence} />
      ) : (
        <Notice tone="bad" title={t('diverged.merge.failed')}>
          <StepList steps={problems} />
        </Notice>
      )}
    </ReasonDialog>
  );
}

function DismissDialog({ divergence, onClose }: DialogProps) {
  const { t } = useTranslation();
  const [force, setForce] = useState(false);
  const { id, contents } = divergence;
  const losesChanges = contents === null || contents.pending.length + contents.conflicts.length > 0;
  return (
    <ReasonDialog
      {...dialogTexts(t, 'diverged.dismiss')}
      dangerous
      blocked={losesChanges && !force}
      onClose={onClose}
      onConfirm={(reason) => api.divergences.dismiss.mutate({ id, force, reason })}
      success={t('diverged.dismiss.done')}
      invalidates={QUERIES}
    >
      {losesChanges && (
        <Stack gap="sm">
          <Contents divergence={divergence} />
          <Notice tone="bad" title={t('diverged.dismiss.warning')}>
            {t('diverged.dismiss.warningText')}
          </Notice>
          <Checkbox
            label={t('diverged.dismiss.force')}
            checked={force}
            onChange={({ currentTarget }) => setForce(currentTarget.checked)}
          />
        </Stack>
      )}
    </ReasonDialog>
  );
}
