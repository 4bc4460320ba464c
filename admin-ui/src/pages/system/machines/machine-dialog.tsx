/** Confirms a change of a machine's run level or log level, or the restart of a process. */
import { NativeSelect } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDuration } from '../../../components/format.tsx';
import { useForm } from '../../../components/use-form.ts';

type RunLevel = Parameters<typeof api.system.setRunLevel.mutate>[0]['level'];
type ProcessName = Parameters<typeof api.system.restart.mutate>[0]['process'];
export type MachineAction = { readonly level: RunLevel } | { readonly process: ProcessName } | 'log';

interface DialogProps {
  readonly gateway: string;
  onClose(): void;
  onDone(): void;
}

const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'usual'] as const;
const MINUTES = [10, 30, 120, 1440];

export function MachineDialog({ action, ...props }: DialogProps & { readonly action: MachineAction }) {
  const { t } = useTranslation();
  const { gateway, ...callbacks } = props;
  if (action === 'log') return <LogLevelDialog {...props} />;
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
  const isSpecial = action.process === 'web' || action.process === 'hsm';
  return (
    <ReasonDialog
      title={t('machines.restart.title', { gateway, process: action.process })}
      explanation={t(`machines.restart.${isSpecial ? action.process : 'text'}`)}
      action={t('machines.restart.action')}
      onConfirm={(reason) => api.system.restart.mutate({ gateway, ...action, reason })}
      success={t(action.process === 'web' ? 'machines.restart.follows' : 'machines.restart.done')}
      {...callbacks}
    />
  );
}

function LogLevelDialog({ gateway, ...callbacks }: DialogProps) {
  const { t } = useTranslation();
  const form = useForm({ level: 'debug' as (typeof LOG_LEVELS)[number], minutes: 30 });
  const { level, minutes } = form.values;
  return (
    <ReasonDialog
      needed={false}
      title={`${gateway}: ${t('machines.log.action')}`}
      explanation={t('machines.log.text')}
      action={t('machines.log.set')}
      onConfirm={(reason) =>
        api.system.setLogLevel.mutate({ gateway, level: level === 'usual' ? null : level, minutes, reason })
      }
      {...callbacks}
    >
      <NativeSelect
        label={t('machines.log.level')}
        {...form.field('level')}
        data={LOG_LEVELS.map((value) => ({ value, label: t(`machines.log.levels.${value}`) }))}
      />
      {level !== 'usual' && (
        <NativeSelect
          label={t('machines.log.time')}
          {...form.parsed('minutes', Number)}
          data={MINUTES.map((one) => ({
            value: String(one),
            label: formatDuration(one * 60e6),
          }))}
        />
      )}
    </ReasonDialog>
  );
}
