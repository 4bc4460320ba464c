/** How the last change of the settings goes, or why it was undone. */
import { useTranslation } from 'react-i18next';
import { Notice } from '../../../components/notice.tsx';
import { formatDateTime } from '../../../components/time.tsx';
import type { SettingsState } from './use-settings.ts';

export function RestartNotice({ state: { isRestarting, last } }: { state: SettingsState }) {
  const { t } = useTranslation();
  if (isRestarting)
    return (
      <Notice tone="calm" title={t('settings.restarting.title')}>
        {t('settings.restarting.text')}
      </Notice>
    );
  if (!last?.problem) return null;
  const names = last.entries.map(({ name }) => name).join(', ');
  return (
    <Notice tone="bad" title={t('settings.putBack.title')}>
      {t('settings.putBack.text', {
        names,
        at: formatDateTime(last.atMs),
        problem: last.problem,
      })}
    </Notice>
  );
}
