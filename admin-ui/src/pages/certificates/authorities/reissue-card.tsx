/** Bulk reissuing of user certificates: start, pause and monitor a run. */

import { Button, Group, Progress } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { CaRow, ReissueProgress } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { BodyText, RowTitle } from '#ui/components/text.tsx';
import { ReissueDialog } from './reissue-dialog.tsx';

const ACTIVE_POLL_MS = 2_000;
type ReissueAction = 'pause' | 'resume' | 'cancel';

export function ReissueCard({ authorities }: { authorities: readonly CaRow[] }) {
  const { t } = useTranslation();
  const can = useCan();
  const [starting, setStarting] = useState(false);
  const [action, setAction] = useState<ReissueAction | null>(null);
  const query = useQuery(
    trpc.issuance.reissue.queryOptions(undefined, {
      refetchInterval: ({ state: { data } }) => (data?.state === 'running' ? ACTIVE_POLL_MS : false),
    }),
  );
  const progress = query.data ?? null;
  const isUnfinished = progress !== null && progress.state !== 'ended';
  const perform = async (reason: string): Promise<void> => {
    if (action === 'pause') await api.issuance.pauseReissue.mutate({ reason });
    else if (action === 'cancel') await api.issuance.cancelReissue.mutate({ reason });
    else await api.issuance.resumeReissue.mutate({ perMinute: progress?.plan.perMinute ?? null, reason });
  };
  return (
    <Card title={t('reissue.title')} gap="md">
      <BodyText>{t('reissue.text')}</BodyText>
      <ErrorNotice error={query.error} />
      {progress && <ProgressReport progress={progress} />}
      {can('issuance.beginReissue') && query.data !== undefined && (
        <Group>
          {isUnfinished ? (
            <>
              <SecondaryButton onClick={() => setAction(progress.state === 'running' ? 'pause' : 'resume')}>
                {t(progress.state === 'running' ? 'reissue.pause' : 'reissue.resume')}
              </SecondaryButton>
              <Button variant="subtle" onClick={() => setAction('cancel')}>
                {t('reissue.cancel')}
              </Button>
            </>
          ) : (
            <SecondaryButton onClick={() => setStarting(true)}>{t('reissue.begin')}</SecondaryButton>
          )}
        </Group>
      )}
      {starting && <ReissueDialog authorities={authorities} onClose={() => setStarting(false)} />}
      <ReasonDialog
        needsReason={false}
        opened={action !== null}
        title={t(`reissue.${action ?? 'pause'}`)}
        explanation={t(`reissue.explain.${action ?? 'pause'}`)}
        dangerous={action === 'cancel'}
        onClose={() => setAction(null)}
        onConfirm={perform}
        invalidates={[trpc.issuance.reissue, trpc.issuance.countReissue]}
      />
    </Card>
  );
}

function ProgressReport({ progress }: { progress: ReissueProgress }) {
  const { t } = useTranslation();
  const { state, done, people, afterFirst: isPausedAfterFirstBatch, cancelled, failed } = progress;
  return (
    <>
      <div>
        <RowTitle mb={4}>{t(`reissue.state.${cancelled ? 'cancelled' : state}`, { done, people })}</RowTitle>
        <Progress value={people === 0 ? 100 : (100 * done) / people} aria-label={t('reissue.title')} />
      </div>
      {isPausedAfterFirstBatch && <Notice tone="calm">{t('reissue.afterFirst')}</Notice>}
      {failed.length > 0 && (
        <Notice tone="warn" title={t('reissue.failed', { count: failed.length })}>
          {failed.map(({ address, why }) => (
            <div key={address}>
              {address}: {why}
            </div>
          ))}
        </Notice>
      )}
    </>
  );
}
