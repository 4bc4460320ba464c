/** The dialogs that change a machine's run level or log level, restart a process, or reboot or shut down the machine. */

import { Checkbox } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDurationMs } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { MINUTE_MS } from '#ui/components/time-units.ts';
import { useForm } from '#ui/components/use-form.ts';

export type MachineRow = Awaited<ReturnType<typeof api.system.machines.query>>[number];
export type MachineState = NonNullable<MachineRow['state']>;
type RunLevel = Parameters<typeof api.system.setRunLevel.mutate>[0]['level'];
type ProcessName = Parameters<typeof api.system.restart.mutate>[0]['process'];
export type MachineAction =
  { readonly level: RunLevel } | { readonly process: ProcessName } | PowerAction | 'log';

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
const LOG_DURATIONS_MINUTES = [10, 30, 120, 1440];

export function MachineDialog({ action, ...props }: DialogProps & { readonly action: MachineAction }) {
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
  const hasSpecificText = action.process === 'web' || action.process === 'hsm';
  return (
    <ReasonDialog
      needsReason={false}
      title={t('machines.restart.title', { gateway, process: action.process })}
      explanation={t(`machines.restart.${hasSpecificText ? action.process : 'text'}`)}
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
            label: formatDurationMs(option * MINUTE_MS),
          }))}
        />
      )}
    </ReasonDialog>
  );
}
