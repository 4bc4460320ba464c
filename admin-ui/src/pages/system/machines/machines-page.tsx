/** Each gateway's machine: its run level, undelivered messages, processes and log level. */

import { Button, Group, SimpleGrid, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton, SecondaryButton } from '../../../components/buttons.tsx';
import { formatBytes, formatDateTime, RelativeTime } from '../../../components/format.tsx';
import { Card, PageHeader, Surface } from '../../../components/layout.tsx';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, Caption, Hint, LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { SystemTabs } from '../system-tabs.tsx';
import { type MachineAction, MachineDialog } from './machine-dialog.tsx';

const POLL_MS = 3000; // An operator who is draining a gateway watches the count fall.

export function MachinesPage() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['machines'],
    queryFn: () => api.system.machines.query(),
    refetchInterval: POLL_MS,
  });
  return (
    <>
      <PageHeader title={t('machines.title')} lead={t('machines.lead')} />
      <SystemTabs />
      <QueryResult query={query}>
        {(rows) =>
          rows.map((row) => <MachineCard key={row.name} row={row} onChanged={() => void query.refetch()} />)
        }
      </QueryResult>
    </>
  );
}

type MachineRow = Awaited<ReturnType<typeof api.system.machines.query>>[number];
type MachineState = NonNullable<MachineRow['state']>;

const TONES = { running: 'good', draining: 'warn', stopped: 'bad' } as const;
const LEVELS = ['running', 'draining', 'stopped'] as const;

/** One machine and its actions. */
function MachineCard({ row, onChanged }: { row: MachineRow; onChanged(): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const [action, setAction] = useState<MachineAction | null>(null);
  const { name, isThis, state } = row;
  const title = isThis ? t('machines.this', { name }) : name;
  if (state === null)
    return (
      <Surface title={title} aside={<StatusBadge tone="bad">{t('machines.silent')}</StatusBadge>}>
        <BodyText>{t('machines.silentText')}</BodyText>
      </Surface>
    );
  const level = state.runLevel?.level ?? 'running';
  return (
    <Card
      title={title}
      aside={<StatusBadge tone={TONES[level]}>{t(`machines.level.${level}.name`)}</StatusBadge>}
      gap="md"
    >
      <Facts state={state} />
      <Group gap="xs">
        {can('system.setRunLevel') &&
          LEVELS.filter((to) => to !== level).map((to) => (
            <Button
              key={to}
              variant={to === 'running' ? 'filled' : 'default'}
              onClick={() => setAction({ level: to })}
            >
              {t(`machines.level.${to}.action`)}
            </Button>
          ))}
        {can('system.setLogLevel') && (
          <SecondaryButton onClick={() => setAction('log')}>{t('machines.log.action')}</SecondaryButton>
        )}
      </Group>
      <Processes state={state} onRestart={state.isSupervised && can('system.restart') ? setAction : null} />
      {action !== null && (
        <MachineDialog gateway={name} action={action} onClose={() => setAction(null)} onDone={onChanged} />
      )}
    </Card>
  );
}

function Facts({ state }: { state: MachineState }) {
  const { t, i18n } = useTranslation();
  const { runLevel, logLevel, mails } = state;
  const left = mails.inLine + mails.fresh;
  const end = mails.deferred + mails.held > 0 ? 'machines.drain.waiting' : 'machines.drain.empty';
  const lines = [
    t('machines.mails', mails),
    t('machines.about', {
      hostname: state.hostname,
      version: state.version,
      at: formatDateTime(state.bootedAtMs),
    }),
    t('machines.room', {
      load: state.load.toLocaleString(i18n.language, { maximumFractionDigits: 1 }),
      processors: state.processors,
      free: formatBytes(state.freeMemoryBytes),
      memory: formatBytes(state.memoryBytes),
      disk: formatBytes(state.freeDiskBytes),
    }),
    ...(logLevel
      ? [t('machines.log.until', { level: logLevel.level, at: formatDateTime(logLevel.untilMs) })]
      : []),
  ];
  return (
    <Stack gap={4}>
      {runLevel && runLevel.level !== 'running' && (
        <Notice
          tone="warn"
          title={
            runLevel.level === 'stopped'
              ? t('machines.halted')
              : t(left > 0 ? 'machines.drain.left' : end, { count: left })
          }
        >
          {t('machines.since', {
            at: formatDateTime(runLevel.sinceMs),
            actor: runLevel.actor,
            reason: runLevel.reason,
          })}
        </Notice>
      )}
      {lines.map((line) => (
        <LongText key={line}>{line}</LongText>
      ))}
    </Stack>
  );
}

function Processes({
  state,
  onRestart,
}: {
  state: MachineState;
  onRestart: ((action: MachineAction) => void) | null;
}) {
  const { t } = useTranslation();
  return (
    <>
      <SimpleGrid cols={{ base: 1, md: 2 }} spacing="xl" verticalSpacing="xs">
        {state.processes.map(({ name, isUp, sinceMs }) => (
          <Group key={name} gap="sm" wrap="nowrap">
            <Stack gap={0} flex={1} miw={0}>
              <RowTitle>{t(`process.${name}`)}</RowTitle>
              <Caption>
                {name}
                {sinceMs !== null && (
                  <>
                    {' · '}
                    <RelativeTime atMs={sinceMs} />
                  </>
                )}
              </Caption>
            </Stack>
            <StatusBadge tone={isUp ? 'good' : 'bad'}>
              {t(isUp ? 'processState.ready' : 'processState.down')}
            </StatusBadge>
            {onRestart && (
              <RowButton
                aria-label={`${t('machines.restart.action')}: ${name}`}
                onClick={() => onRestart({ process: name })}
              >
                {t('machines.restart.action')}
              </RowButton>
            )}
          </Group>
        ))}
      </SimpleGrid>
      {!state.isSupervised && <Hint>{t('machines.units')}</Hint>}
    </>
  );
}
