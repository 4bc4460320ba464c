/** Backups on the first page: how old the last one is and what its restore test found, with the way to their page. */
import { Anchor } from '@mantine/core';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { QueryResult } from '../../../components/query-result.tsx';
import { Surface } from '../../../components/surface.tsx';
import { BackupStatus } from './backup-status.tsx';
import { useBackups } from './use-backups.ts';

export function BackupCard() {
  const { t } = useTranslation();
  const more = (
    <Anchor size="sm" renderRoot={(props) => <Link to="/system/backup" {...props} />}>
      {t('backup.more')}
    </Anchor>
  );
  return (
    <Surface title={t('backup.title')} aside={more}>
      <QueryResult query={useBackups()}>{(state) => <BackupStatus state={state} />}</QueryResult>
    </Surface>
  );
}
