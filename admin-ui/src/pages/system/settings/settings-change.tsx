/** Changes to the settings: their differences, and the restart that follows. */

import { SimpleGrid, Stack } from '@mantine/core';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { SETTINGS_QUERIES } from '#ui/api/queries.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { formatDateTime } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Caption, RowTitle } from '#ui/components/text.tsx';
import { settingLabel } from './setting-texts.ts';

const POLL_MS = 1_000;

/** The processes that the gateway is waiting for. Polls for as long as it is shown. */
export function StartingProcesses() {
  const { t } = useTranslation();
  const { data, failureCount } = useQuery(
    trpc.settings.state.queryOptions(undefined, { refetchInterval: POLL_MS }),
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

interface DifferenceProps {
  readonly entries: readonly {
    readonly name: string;
    readonly before: string;
    readonly after: string;
    readonly scope?: string;
  }[];
}

/** Names a source or scope such as `site:north`. */
export function useScopeName(): (scope: string) => string {
  const { t } = useTranslation();
  return (scope) => {
    const [kind, name] = scope.split(':') as ['default' | 'file' | 'cluster' | 'site' | 'gateway', string?];
    return t(`settings.scope.${kind}`, { name });
  };
}

/** The old and new values of settings. */
export function SettingsDifference({ entries }: DifferenceProps) {
  const { t } = useTranslation();
  const scopeName = useScopeName();
  return entries.map((entry) => (
    <Stack key={entry.name} gap={4}>
      <RowTitle long>{settingLabel(t, entry.name)}</RowTitle>
      {entry.scope !== undefined && <Caption>{scopeName(entry.scope)}</Caption>}
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="xs">
        {(['before', 'after'] as const).map((side) => (
          <div key={side} className="sg-surface">
            <Caption px="sm" pt={6}>
              {t(`settings.${side}`)}
            </Caption>
            <pre className="sg-source" style={{ padding: '0.25rem 0.75rem 0.5rem' }}>
              {entry[side] || t('settings.none')}
            </pre>
          </div>
        ))}
      </SimpleGrid>
    </Stack>
  ));
}

export type SettingsState = Awaited<ReturnType<typeof api.settings.state.query>>;
export type SettingsEntry = SettingsState['entries'][number];

/** This gateway's settings, polled during the restart that follows a change. */
export function useSettings() {
  return useQuery(
    trpc.settings.state.queryOptions(undefined, {
      refetchInterval: ({ state }) => (state.data?.isRestarting || state.error ? POLL_MS : false),
    }),
  );
}

/** Call after a change. The restart is inferred from the response, because the process may be gone before the next poll. */
export function useTrackSettingsChange(): (outcome: { kind: string } | undefined) => Promise<void> {
  const client = useQueryClient();
  return (outcome) => {
    if (outcome?.kind === 'restarting')
      client.setQueryData(
        trpc.settings.state.queryKey(),
        (state) => state && { ...state, isRestarting: true },
      );
    return invalidate(...SETTINGS_QUERIES);
  };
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
