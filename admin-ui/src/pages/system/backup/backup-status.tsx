/** A summary of this gateway's backups: the last tested one, any failure since, and the one in progress. */

import { Progress, Stack, Text } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { formatBytes, formatDateTime, Time } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, Hint, StatusBadge } from '#ui/components/text.tsx';
import { type BackupRun, type BackupState, useBackups } from './use-backups.ts';

/** The result of the restore test, or the reason why the backup failed. */
export function describeBackupRun({ end }: BackupRun, t: TFunction): string {
  if (end && 'problem' in end) return end.problem;
  if (end?.outcome !== 'tested') return '';
  return `${t('backup.proof', { position: end.position, mails: end.mails })} ${t(`backup.key.${end.key}`)}`;
}

export function BackupStatus({ state }: { state: BackupState }) {
  const { t } = useTranslation();
  const { plan, lastTested, failed, running, isOld: isOverdue, nextAtMs } = state;
  const untestedKey = plan ? 'backup.noneTested' : 'backup.none.title';
  return (
    <Stack gap="xs">
      {failed && (
        <Text size="sm" component="div" className="sg-long">
          <StatusBadge tone="bad">{t(`backup.outcome.${failed.end?.outcome}`)}</StatusBadge>{' '}
          <Time atMs={failed.begunAt} />
          <div>{describeBackupRun(failed, t)}</div>
        </Text>
      )}
      <Text size="sm" component="div">
        <StatusBadge tone={lastTested && !isOverdue && !failed ? 'good' : 'warn'} wraps>
          {t(lastTested ? 'backup.lastTested' : untestedKey)}
        </StatusBadge>{' '}
        {lastTested && <Time atMs={lastTested.begunAt} />}
        {lastTested && <div>{describeBackupRun(lastTested, t)}</div>}
      </Text>
      {running && (
        <div role="status">
          <BodyText>{t(`backup.step.${running.step}`, { done: formatBytes(running.doneBytes) })}</BodyText>
          {running.sizeBytes !== null && (
            <Progress
              value={(100 * running.doneBytes) / running.sizeBytes}
              aria-label={t('backup.outcome.running')}
            />
          )}
        </div>
      )}
      {plan && !running && (
        <Hint>
          {nextAtMs === null ? t('backup.every.0') : t('backup.next', { at: formatDateTime(nextAtMs) })}
        </Hint>
      )}
    </Stack>
  );
}

/** The overview's backup card, which links to the backup page. */
export function BackupCard() {
  const { t } = useTranslation();
  const moreLink = (
    <TextLink size="sm" to="/system/backup">
      {t('backup.more')}
    </TextLink>
  );
  return (
    <Surface title={t('backup.title')} aside={moreLink}>
      <QueryResult query={useBackups()}>{(state) => <BackupStatus state={state} />}</QueryResult>
    </Surface>
  );
}
