/** What an operator can do with all mail that waits for a domain, on all gateways. */
import { Group } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { toast } from '../../../components/toast.tsx';
import { useForm } from '../../../components/use-form.ts';
import { BounceTextField } from '../../../components/words-for-sender.tsx';

const ACTS = ['retry', 'stop', 'resume', 'giveBack', 'remove'] as const;
type Act = (typeof ACTS)[number];

export function DomainActions({ domain, hasStopped }: { domain: string; hasStopped: boolean }) {
  const { t } = useTranslation();
  const can = useCan();
  const [act, setAct] = useState<Act | null>(null);
  const form = useForm({ text: '' });
  if (!can('queue.applyToDomain')) return null;
  const shown = act ?? 'retry';
  const perform = async (reason: string): Promise<void> => {
    const result = await api.queue.applyToDomain.mutate({
      act: shown,
      domain,
      reason,
      text: form.values.text,
    });
    const { done = 0, ...others } = result.messages;
    const found = [
      ...Object.entries(others).map(([outcome, count]) => t(`queue.outcome.${outcome}`, { count })),
      ...(['silent', 'unconfirmed'] as const).flatMap((gap) =>
        result[gap].length > 0 ? [t(`queue.outcome.${gap}`, { names: result[gap].join(', ') })] : [],
      ),
    ];
    if (done > 0) toast(t(`queue.act.${shown}.done`, { domain, count: done }));
    if (found.length > 0) toast(found.join(' '), 'warn');
    else if (done === 0) toast(t('queue.outcome.none'), 'warn');
  };
  return (
    <Group gap="xs" mt="xs">
      {ACTS.filter((one) => one !== 'resume' || hasStopped).map((one) => (
        <RowButton key={one} onClick={() => setAct(one)}>
          {t(`queue.act.${one}.action`)}
        </RowButton>
      ))}
      <ReasonDialog
        opened={act !== null}
        title={t(`queue.act.${shown}.title`, { domain })}
        explanation={t(`queue.act.${shown}.text`)}
        action={t(`queue.act.${shown}.action`)}
        dangerous={shown === 'remove' || shown === 'giveBack'}
        onClose={() => setAct(null)}
        onConfirm={perform}
        invalidates={[['queue']]}
      >
        {shown === 'giveBack' && <BounceTextField {...form.field('text')} />}
      </ReasonDialog>
    </Group>
  );
}
