/** The draft is not in force: who saved it, and the ways on: now, at a chosen time, or not at all. */
import { Button, Group, Stack, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PolicyState } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { Notice } from '../../components/notice.tsx';
import { formatDateTime } from '../../components/time.tsx';
import { useForm } from '../../components/use-form.ts';
import { usePolicyScope } from './editor/policy-scope.ts';
import { RuleSetNotes } from './rule-set-notes.tsx';

type ActionName = 'publish' | 'schedule' | 'unschedule' | 'discard';

export function DraftNotice({ state: { draft, version } }: { state: PolicyState }) {
  const { t } = useTranslation();
  const can = useCan();
  const [action, setAction] = useState<ActionName | null>(null);
  const form = useForm({ from: '' });
  const { from } = form.values;
  const whose = usePolicyScope();
  if (draft === null) return null;
  const { schedule } = draft;
  const perform = async (reason: string): Promise<void> => {
    const request = { ...whose, version, reason };
    if (action === 'publish') await api.policy.publish.mutate(request);
    else if (action === 'discard') await api.policy.discardDraft.mutate(request);
    else
      await api.policy.schedule.mutate({
        ...request,
        fromMs: action === 'schedule' ? Date.parse(from) : null,
      });
  };
  const actions: readonly ActionName[] = ['publish', schedule ? 'unschedule' : 'schedule', 'discard'];
  const shown = action ?? 'publish';
  const comesIntoForce = shown === 'publish' || shown === 'schedule';
  const title = schedule
    ? t('rules.scheduled', { time: formatDateTime(schedule.fromMs), by: schedule.by })
    : t('rules.draftTitle');
  return (
    <Notice tone="calm" title={title}>
      <Stack gap="sm">
        <span>{t('rules.draftBy', { time: formatDateTime(draft.savedAtMs), by: draft.by })}</span>
        <RuleSetNotes ruleSet={draft} />
        {can('policy.publish') && (
          <Group gap="sm">
            {actions.map((one) => (
              <Button
                key={one}
                size="xs"
                variant={one === 'publish' ? 'filled' : 'default'}
                onClick={() => setAction(one)}
              >
                {t(`rules.${one}`)}
              </Button>
            ))}
          </Group>
        )}
      </Stack>
      <ReasonDialog
        opened={action !== null}
        title={t(`rules.${shown}`)}
        explanation={t(`rules.${shown}Text`)}
        needed={shown !== 'discard'}
        dangerous={shown === 'discard'}
        blocked={shown === 'schedule' && from === ''}
        onClose={() => setAction(null)}
        onConfirm={perform}
        success={t(`rules.${action}Done`)}
        invalidates={[['policy']]}
      >
        {shown === 'schedule' && (
          <TextInput
            type="datetime-local"
            label={t('rules.scheduleFrom', { zone: Intl.DateTimeFormat().resolvedOptions().timeZone })}
            {...form.field('from')}
            required
          />
        )}
        {comesIntoForce && <RuleSetNotes ruleSet={draft} />}
      </ReasonDialog>
    </Notice>
  );
}
