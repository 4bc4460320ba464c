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

export function MachineDialog({ act, ...props }: DialogProps & { readonly act: MachineAction }) {
  const { t } = useTranslation();
  const { gateway, ...ends } = props;
  if (act === 'log') return <LogLevelDialog {...props} />;
  if ('level' in act)
    return (
      <ReasonDialog
        title={`${gateway}: ${t(`machines.level.${act.level}.action`)}`}
        explanation={t(`machines.level.${act.level}.text`)}
        action={t(`machines.level.${act.level}.action`)}
        dangerous={act.level === 'stopped'}
        onConfirm={(reason) => api.system.setRunLevel.mutate({ gateway, ...act, reason })}
        {...ends}
      />
    );
  const isSpecial = act.process === 'web' || act.process === 'hsm';
  return (
    <ReasonDialog
      title={t('machines.restart.title', { gateway, process: act.process })}
      explanation={t(`machines.restart.${isSpecial ? act.process : 'text'}`)}
      action={t('machines.restart.action')}
      onConfirm={(reason) => api.system.restart.mutate({ gateway, ...act, reason })}
      success={t(act.process === 'web' ? 'machines.restart.follows' : 'machines.restart.done')}
      {...ends}
    />
  );
}

function LogLevelDialog({ gateway, ...ends }: DialogProps) {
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
      {...ends}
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
