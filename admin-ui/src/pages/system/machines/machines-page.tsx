/** Each gateway's machine: its run level, undelivered messages, processes and log level. */

import { Button, Checkbox, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatBytes, formatDateTime, formatDuration, locale } from '#ui/components/format.tsx';
import { Card, PageHeader, Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { Table } from '#ui/components/table.tsx';
import { BodyText, Hint, LongText, StatusBadge } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';

const POLL_MS = 3000; // An operator who is draining a gateway watches the count fall.

export function MachinesPage() {
  const { t } = useTranslation();
  const query = useQuery(trpc.system.machines.queryOptions(undefined, { refetchInterval: POLL_MS }));
  return (
    <>
      <PageHeader title={t('machines.title')} lead={t('machines.lead')} />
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
const LEVELS = INPUTS.system.setRunLevel.level;

function MachineCard({ row, onChanged }: { row: MachineRow; onChanged(): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const [action, setAction] = useState<MachineAction | null>(null);
  const { name, isThis: isLocal, state } = row;
  const title = isLocal ? t('machines.this', { name }) : name;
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
      <MachineDetails state={state} />
      <Group gap="xs">
        {can('system.setRunLevel') &&
          LEVELS.filter((targetLevel) => targetLevel !== level).map((targetLevel) => (
            <Button
              key={targetLevel}
              variant={targetLevel === 'running' ? 'filled' : 'default'}
              onClick={() => setAction({ level: targetLevel })}
            >
              {t(`machines.level.${targetLevel}.action`)}
            </Button>
          ))}
        {can('system.setLogLevel') && (
          <SecondaryButton onClick={() => setAction('log')}>{t('machines.log.action')}</SecondaryButton>
        )}
        {can('system.power') &&
          state.power === 'available' &&
          !state.runLevel?.power &&
          (['reboot', 'shutdown'] as const).map((power) => (
            <SecondaryButton
              key={power}
              c="var(--mantine-color-error)"
              onClick={() => setAction({ power, state })}
            >
              {t(`machines.power.${power}.action`)}
            </SecondaryButton>
          ))}
      </Group>
      {can('system.power') && state.power === 'disabled' && <Hint>{t('machines.power.disabled')}</Hint>}
      <Processes
        state={state}
        onRestart={state.isSupervised && can('system.restart') ? setAction : undefined}
      />
      {action !== null && (
        <MachineDialog gateway={name} action={action} onClose={() => setAction(null)} onDone={onChanged} />
      )}
    </Card>
  );
}

function MachineDetails({ state }: { state: MachineState }) {
  const { t } = useTranslation();
  const { runLevel, logLevel, mails: messages } = state;
  // `inLine` counts the messages being processed, and `fresh` those awaiting their first delivery attempt.
  const remaining = messages.inLine + messages.fresh;
  const drainedTextKey =
    messages.deferred + messages.held > 0 ? 'machines.drain.waiting' : 'machines.drain.empty';
  const lines = [
    t('machines.mails', messages),
    t('machines.about', {
      hostname: state.hostname,
      version: state.version,
      at: formatDateTime(state.bootedAtMs),
    }),
    t('machines.room', {
      load: state.load.toLocaleString(locale(), { maximumFractionDigits: 1 }),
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
              : t(remaining > 0 ? 'machines.drain.left' : drainedTextKey, { count: remaining })
          }
        >
          {runLevel.power && `${t(`machines.power.${runLevel.power}.pending`)} `}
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

function Processes({ state, onRestart }: { state: MachineState; onRestart?(action: MachineAction): void }) {
  const { t } = useTranslation();
  const stateLabel = (isUp: boolean): string => t(isUp ? 'processState.ready' : 'processState.down');
  return (
    <>
      <Table
        name={t('machines.processes', { hostname: state.hostname })}
        rows={state.processes}
        rowKey={({ name }) => name}
        columns={[
          { label: t('machines.process'), value: ({ name }) => t(`process.${name}`) },
          { label: t('list.name'), value: ({ name }) => name },
          {
            label: t('list.state'),
            value: ({ isUp }) => stateLabel(isUp),
            render: ({ isUp }) => <StatusBadge tone={isUp ? 'good' : 'bad'}>{stateLabel(isUp)}</StatusBadge>,
          },
          { label: t('list.since'), value: ({ sinceMs }) => sinceMs, isTime: true },
        ]}
        rowActions={
          onRestart &&
          (({ name }) => (
            <RowButton
              aria-label={`${t('machines.restart.action')}: ${name}`}
              onClick={() => onRestart({ process: name })}
            >
              {t('machines.restart.action')}
            </RowButton>
          ))
        }
      />
      {!state.isSupervised && <Hint>{t('machines.units')}</Hint>}
    </>
  );
}

type RunLevel = Parameters<typeof api.system.setRunLevel.mutate>[0]['level'];
type ProcessName = Parameters<typeof api.system.restart.mutate>[0]['process'];
type MachineAction = { readonly level: RunLevel } | { readonly process: ProcessName } | PowerAction | 'log';

interface PowerAction {
  readonly power: 'reboot' | 'shutdown';
  readonly state: MachineState;
}

interface DialogProps {
  readonly gateway: string;
  onClose(): void;
  onDone(): void;
}

const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'usual'] as const;
const MICROSECONDS_PER_MINUTE = 60_000_000;
const LOG_DURATIONS_MINUTES = [10, 30, 120, 1440];

/** Confirms a change of a machine's run level or log level, or the restart of a process. */
function MachineDialog({ action, ...props }: DialogProps & { readonly action: MachineAction }) {
  const { t } = useTranslation();
  const { gateway, ...callbacks } = props;
  if (action === 'log') return <LogLevelDialog {...props} />;
  if ('power' in action) return <PowerDialog {...props} {...action} />;
  if ('level' in action)
    return (
      <ReasonDialog
        title={`${gateway}: ${t(`machines.level.${action.level}.action`)}`}
        explanation={t(`machines.level.${action.level}.text`)}
        action={t(`machines.level.${action.level}.action`)}
        dangerous={action.level === 'stopped'}
        onConfirm={(reason) => api.system.setRunLevel.mutate({ gateway, ...action, reason })}
        {...callbacks}
      />
    );
  const hasOwnText = action.process === 'web' || action.process === 'hsm';
  return (
    <ReasonDialog
      needsReason={false}
      title={t('machines.restart.title', { gateway, process: action.process })}
      explanation={t(`machines.restart.${hasOwnText ? action.process : 'text'}`)}
      action={t('machines.restart.action')}
      onConfirm={(reason) => api.system.restart.mutate({ gateway, ...action, reason })}
      success={t(action.process === 'web' ? 'machines.restart.follows' : 'machines.restart.done')}
      {...callbacks}
    />
  );
}

function PowerDialog({
  gateway,
  power,
  state: { isNeededForMajority },
  ...callbacks
}: DialogProps & PowerAction) {
  const { t } = useTranslation();
  const form = useForm({ force: false });
  const { force } = form.values;
  return (
    <ReasonDialog
      title={`${gateway}: ${t(`machines.power.${power}.action`)}`}
      explanation={`${t('machines.power.drains')} ${t(`machines.power.${power}.text`)}`}
      action={t(`machines.power.${power}.action`)}
      dangerous
      confirmationText={power === 'shutdown' ? gateway : undefined}
      blocked={isNeededForMajority && !force}
      onConfirm={(reason) => api.system.power.mutate({ gateway, action: power, force, reason })}
      success={t(`machines.power.${power}.done`, { gateway })}
      {...callbacks}
    >
      {isNeededForMajority && (
        <>
          <Notice tone="warn">{t('machines.power.majority')}</Notice>
          <Checkbox label={t('machines.power.force')} {...form.checkbox('force')} />
        </>
      )}
    </ReasonDialog>
  );
}

function LogLevelDialog({ gateway, ...callbacks }: DialogProps) {
  const { t } = useTranslation();
  const form = useForm({ level: 'debug' as (typeof LOG_LEVELS)[number], minutes: 30 });
  const { level, minutes } = form.values;
  return (
    <ReasonDialog
      needsReason={false}
      title={`${gateway}: ${t('machines.log.action')}`}
      explanation={t('machines.log.text')}
      action={t('machines.log.set')}
      onConfirm={(reason) =>
        api.system.setLogLevel.mutate({ gateway, level: level === 'usual' ? null : level, minutes, reason })
      }
      {...callbacks}
    >
      <SelectField
        label={t('machines.log.level')}
        {...form.field('level')}
        data={LOG_LEVELS.map((value) => ({ value, label: t(`machines.log.levels.${value}`) }))}
      />
      {level !== 'usual' && (
        <SelectField
          label={t('machines.log.time')}
          {...form.parsed('minutes', Number)}
          data={LOG_DURATIONS_MINUTES.map((option) => ({
            value: String(option),
            label: formatDuration(option * MICROSECONDS_PER_MINUTE),
          }))}
        />
      )}
    </ReasonDialog>
  );
}
