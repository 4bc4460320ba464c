/** The draft is not in force: who saved it, and the ways on: now, at a chosen time, or not at all. */
import { Button, Group, Stack, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PolicyState } from '../../api/types.ts';
import { useMay } from '../../auth/use-session.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { Notice } from '../../components/notice.tsx';
import { fullTime } from '../../components/time.tsx';
import { useForm } from '../../components/use-form.ts';
import { useWhoseRules } from './editor/policy-scope.ts';
import { BookNotes } from './rule-set-notes.tsx';

type Way = 'publish' | 'schedule' | 'unschedule' | 'discard';

export function DraftNotice({ state: { draft, version } }: { state: PolicyState }) {
  const { t, i18n } = useTranslation();
  const may = useMay();
  const [way, setWay] = useState<Way | null>(null);
  const form = useForm({ from: '' });
  const { from } = form.values;
  const whose = useWhoseRules();
  if (draft === null) return null;
  const { schedule } = draft;
  const perform = async (reason: string): Promise<void> => {
    const request = { ...whose, version, reason };
    if (way === 'publish') await api.policy.publish.mutate(request);
    else if (way === 'discard') await api.policy.discardDraft.mutate(request);
    else
      await api.policy.schedule.mutate({ ...request, fromMs: way === 'schedule' ? Date.parse(from) : null });
  };
  const ways: readonly Way[] = ['publish', schedule ? 'unschedule' : 'schedule', 'discard'];
  const shown = way ?? 'publish';
  const comesIntoForce = shown === 'publish' || shown === 'schedule';
  const title = schedule
    ? t('rules.scheduled', { time: fullTime(schedule.fromMs, i18n.language), by: schedule.by })
    : t('rules.draftTitle');
  return (
    <Notice tone="calm" title={title}>
      <Stack gap="sm">
        <span>{t('rules.draftBy', { time: fullTime(draft.savedAtMs, i18n.language), by: draft.by })}</span>
        <BookNotes told={draft} />
        {may('policy.publish') && (
          <Group gap="sm">
            {ways.map((one) => (
              <Button
                key={one}
                size="xs"
                variant={one === 'publish' ? 'filled' : 'default'}
                onClick={() => setWay(one)}
              >
                {t(`rules.${one}`)}
              </Button>
            ))}
          </Group>
        )}
      </Stack>
      <ReasonDialog
        opened={way !== null}
        title={t(`rules.${shown}`)}
        explanation={t(`rules.${shown}Text`)}
        needed={shown !== 'discard'}
        dangerous={shown === 'discard'}
        blocked={shown === 'schedule' && from === ''}
        onClose={() => setWay(null)}
        onConfirm={perform}
        success={t(`rules.${way}Done`)}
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
        {comesIntoForce && <BookNotes told={draft} />}
      </ReasonDialog>
    </Notice>
  );
}
