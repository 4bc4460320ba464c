/** The notices about the state of the settings: a restart in progress, a change that was rolled back, or a broken file. */

import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { formatDateTime } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { settingLabel } from './setting-texts.ts';
import { RESTART_POLL_MS, type SettingsState, useSettings } from './use-settings.ts';

/** The processes that the gateway is waiting for. Polls for as long as it is shown. */
export function StartingProcesses() {
  const { t } = useTranslation();
  const { data, failureCount } = useQuery(
    trpc.settings.state.queryOptions(undefined, { refetchInterval: RESTART_POLL_MS }),
  );
  // The admin server restarts last, and cannot report that itself.
  const starting = failureCount > 0 ? ['web'] : (data?.starting ?? []);
  if (starting.length === 0) return null;
  const names = starting.map((name) => t(`process.${name}`)).join(', ');
  return <div>{t('settings.restarting.waitingFor', { names })}</div>;
}

/** Shows that a settings change is being applied, or why it was rolled back. */
export function RestartNotice({ state: { isRestarting, last } }: { state: SettingsState }) {
  const { t } = useTranslation();
  if (isRestarting)
    return (
      <Notice tone="calm" title={t('settings.restarting.title')}>
        {t('settings.restarting.text')}
        <StartingProcesses />
      </Notice>
    );
  if (!last?.problem) return null;
  const names = last.entries.map(({ name }) => settingLabel(t, name)).join(', ');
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

/** Renders its content once the settings have loaded and no restart is under way, below any notices about them. */
export function WithSettings({ children }: { children(state: SettingsState): ReactNode }) {
  const { t } = useTranslation();
  const query = useSettings();
  if (query.data?.isRestarting) return <RestartNotice state={query.data} />;
  return (
    <QueryResult query={query}>
      {(state) =>
        state.problem === null ? (
          <>
            <RestartNotice state={state} />
            {state.pending.length > 0 && (
              <Notice tone="warn">
                {t('settings.pending', {
                  names: state.pending.map((name) => settingLabel(t, name)).join(', '),
                })}
              </Notice>
            )}
            {children(state)}
          </>
        ) : (
          <Notice tone="bad" title={t('settings.broken', { file: state.file })}>
            {state.problem}
          </Notice>
        )
      }
    </QueryResult>
  );
}
