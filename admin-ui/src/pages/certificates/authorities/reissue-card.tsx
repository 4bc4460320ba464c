/** Certificates of many people issued anew: begin, watch, pause, and the report. */
import { Button, Group, Progress } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { AuthorityRow, ReissueProgress } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { Card } from '../../../components/surface.tsx';
import { BodyText, RowTitle } from '../../../components/text.tsx';
import { ReissueDialog } from './reissue-dialog.tsx';

const FOLLOWED_MS = 2_000;
type Step = 'pause' | 'resume' | 'cancel';

export function ReissueCard({ authorities }: { authorities: readonly AuthorityRow[] }) {
  const { t } = useTranslation();
  const can = useCan();
  const [isBeginning, setIsBeginning] = useState(false);
  const [step, setStep] = useState<Step | null>(null);
  const query = useQuery({
    queryKey: ['reissue'],
    queryFn: () => api.issuance.reissue.query(),
    refetchInterval: ({ state: { data } }) => (data?.state === 'running' ? FOLLOWED_MS : false),
  });
  const progress = query.data ?? null;
  const isOpen = progress !== null && progress.state !== 'ended';
  const perform = async (reason: string): Promise<void> => {
    if (step === 'pause') await api.issuance.pauseReissue.mutate({ reason });
    else if (step === 'cancel') await api.issuance.cancelReissue.mutate({ reason });
    else await api.issuance.resumeReissue.mutate({ perMinute: progress?.plan.perMinute ?? null, reason });
  };
  return (
    <Card title={t('reissue.title')} gap="md">
      <BodyText>{t('reissue.text')}</BodyText>
      {progress && <Report progress={progress} />}
      {can('issuance.beginReissue') && (
        <Group>
          {isOpen ? (
            <>
              <SecondaryButton onClick={() => setStep(progress.state === 'running' ? 'pause' : 'resume')}>
                {t(progress.state === 'running' ? 'reissue.pause' : 'reissue.resume')}
              </SecondaryButton>
              <Button variant="subtle" onClick={() => setStep('cancel')}>
                {t('reissue.cancel')}
              </Button>
            </>
          ) : (
            <SecondaryButton onClick={() => setIsBeginning(true)}>{t('reissue.begin')}</SecondaryButton>
          )}
        </Group>
      )}
      {isBeginning && <ReissueDialog authorities={authorities} onClose={() => setIsBeginning(false)} />}
      <ReasonDialog
        opened={step !== null}
        title={t(`reissue.${step ?? 'pause'}`)}
        explanation={t(`reissue.explain.${step ?? 'pause'}`)}
        dangerous={step === 'cancel'}
        onClose={() => setStep(null)}
        onConfirm={perform}
        invalidates={[['reissue']]}
      />
    </Card>
  );
}

function Report({ progress }: { progress: ReissueProgress }) {
  const { t } = useTranslation();
  const { state, done, people, afterFirst, cancelled, failed } = progress;
  return (
    <>
      <div>
        <RowTitle mb={4}>{t(`reissue.state.${cancelled ? 'cancelled' : state}`, { done, people })}</RowTitle>
        <Progress value={people === 0 ? 100 : (100 * done) / people} aria-label={t('reissue.title')} />
      </div>
      {afterFirst && <Notice tone="calm">{t('reissue.afterFirst')}</Notice>}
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
