/**
 * The four actions on one or more quarantined messages. Each asks for a reason. `pastRule` releases a message and skips the rule
 * that quarantined it; `sendBack` bounces it.
 */
import { Button, Group, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { QuarantineRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { toast } from '../../components/toast.tsx';
import { useForm } from '../../components/use-form.ts';

type ActionName = Parameters<typeof api.queue.actOnHeld.mutate>[0]['act'];

const TEXT_CHARS_MAX = 300;

export function QuarantineActions({ mails, onDone }: { mails: readonly QuarantineRow[]; onDone?(): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const [action, setAction] = useState<ActionName | null>(null);
  const form = useForm({ text: '' });
  if (!can('queue.actOnHeld')) return null;
  const rules = [...new Set(mails.flatMap(({ rule }) => rule ?? []))];
  const byRule = mails.filter(({ rule }) => rule !== null);
  // Processing such a message again would usually put it straight back into quarantine.
  const actions: readonly ActionName[] = [
    ...(byRule.length > 0 ? (['pastRule'] as const) : []),
    'release',
    'sendBack',
    'drop',
  ];
  const perform = async (reason: string): Promise<void> => {
    if (action === null) return;
    const send = async (act: ActionName, messages: readonly QuarantineRow[]) =>
      messages.length === 0
        ? []
        : api.queue.actOnHeld.mutate({
            act,
            holdIds: messages.map(({ holdId }) => holdId),
            reason,
            text: form.values.text.trim(),
          });
    const others = mails.filter(({ rule }) => rule === null);
    const results =
      action === 'pastRule'
        ? [...(await send(action, byRule)), ...(await send('release', others))]
        : await send(action, mails);
    const intended = action === 'sendBack' ? 'bounced' : 'queued';
    const problems = results.flatMap(({ problem, outcome }) => {
      if (problem !== null || !outcome || outcome.end === intended) return problem ?? [];
      const { end, rule, why } = outcome;
      const cause =
        why === '' || (end === 'quarantined' && rule !== null)
          ? t('held.outcome.rule', { rule })
          : t(`failure.${why}`, why);
      return t(`held.outcome.${end}`, { cause });
    });
    const done = results.length - problems.length;
    if (done > 0) toast(t(`held.${action}.done`, { count: done }));
    for (const [problem, { length }] of Map.groupBy(problems, (one) => one))
      toast(length > 1 ? `${t('queue.count', { count: length })}: ${problem}` : problem, 'warn');
  };
  const dialogAction = action ?? 'release';
  return (
    <Group gap="sm">
      {actions.map((one) => (
        <Button
          key={one}
          size="xs"
          variant={one === actions[0] ? 'filled' : 'default'}
          disabled={mails.length === 0}
          onClick={() => setAction(one)}
        >
          {t(`held.${one}.action`)}
        </Button>
      ))}
      <ReasonDialog
        opened={action !== null}
        title={t(`held.${dialogAction}.action`)}
        explanation={[
          mails.length > 1 ? t('held.many', { count: mails.length }) : '',
          t(`held.${dialogAction}.text`, { rule: rules.join(', ') }),
        ].join(' ')}
        dangerous={dialogAction === 'drop'}
        onClose={() => {
          setAction(null);
          form.setValues({ text: '' });
        }}
        onConfirm={perform}
        invalidates={[['mail'], ['held']]}
        {...(onDone && { onDone })}
      >
        {dialogAction === 'sendBack' && (
          <TextInput
            label={t('held.sendBack.label')}
            description={t('held.sendBack.help')}
            {...form.field('text')}
            maxLength={TEXT_CHARS_MAX}
          />
        )}
      </ReasonDialog>
    </Group>
  );
}
