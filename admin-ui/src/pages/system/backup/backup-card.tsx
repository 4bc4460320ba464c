/** Backups on the first page: how old the last one is and what its restore test found, with the way to their page. */
import { useTranslation } from 'react-i18next';
import { TextLink } from '../../../components/links.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Surface } from '../../../components/surface.tsx';
import { BackupStatus } from './backup-status.tsx';
import { useBackups } from './use-backups.ts';

export function BackupCard() {
  const { t } = useTranslation();
  const more = (
    <TextLink size="sm" to="/system/backup">
      {t('backup.more')}
    </TextLink>
  );
  return (
    <Surface title={t('backup.title')} aside={more}>
      <QueryResult query={useBackups()}>{(state) => <BackupStatus state={state} />}</QueryResult>
    </Surface>
  );
}
