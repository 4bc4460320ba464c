/** Four figures that tell whether mail moves: log, spool, queue, free space. */
import { SimpleGrid } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { GatewayStatus } from '../../api/types.ts';
import { Figure } from '../../components/figure.tsx';
import { StatusBadge, type Tone } from '../../components/mark.tsx';
import { formatBytes } from '../../components/time.tsx';

export function Figures({ status }: { status: GatewayStatus }) {
  const { t } = useTranslation();
  const { log, spool, queue } = status;
  const logTone: Tone = log === null || log.damagedAt !== null ? 'bad' : log.writable ? 'good' : 'warn';
  const logWord =
    log === null ? 'away' : log.damagedAt !== null ? 'damaged' : log.writable ? 'writable' : 'readOnly';
  return (
    <SimpleGrid cols={{ base: 2, lg: 4 }} spacing={{ base: 'sm', sm: 'lg' }}>
      <Figure name={t('figure.log')} value={log === null ? '–' : Number(log.head)}>
        <StatusBadge tone={logTone}>{t(`figure.logState.${logWord}`)}</StatusBadge>
      </Figure>
      <Figure name={t('figure.spool')} value={spool.waiting}>
        <StatusBadge tone={spool.held > 0 ? 'warn' : 'none'}>
          {t('figure.held', { count: spool.held })}
        </StatusBadge>
      </Figure>
      <Figure name={t('figure.queue')} value={queue.waiting}>
        <StatusBadge tone={queue.deferred > 0 ? 'warn' : 'none'}>
          {t('figure.deferred', { count: queue.deferred })}
        </StatusBadge>
      </Figure>
      <Figure name={t('figure.free')} value={formatBytes(spool.freeBytes)}>
        <StatusBadge tone="none">{t('figure.freeNote')}</StatusBadge>
      </Figure>
    </SimpleGrid>
  );
}
