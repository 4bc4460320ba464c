/** Previews and applies the wizard's answers, optionally leaving demo mode. The API calls demo mode `tryOut`. */
import { Button, Group, List, Stack, TextInput } from '@mantine/core';
import { useMutation, useQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { ALL_QUERIES, invalidate } from '../../../api/query-client.ts';
import { actionProps } from '../../../components/buttons.tsx';
import { RadioGroupField } from '../../../components/fields.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { useForm } from '../../../components/use-form.ts';
import { PublicRootsNotice } from '../../certificates/trust-notices.tsx';
import {
  RestartNotice,
  SettingsDifference,
  useFollowChange,
  useSettings,
} from '../settings/settings-change.tsx';
import { Findings } from './findings.tsx';
import { SETUP_KEY, type StepProps } from './use-setup.ts';

type Plan = Awaited<ReturnType<typeof api.setup.plan.query>>;

function Changes({ plan }: { plan: Plan }) {
  const { t } = useTranslation();
  const lines = [
    ...plan.addedDomains.map((domain) => t('setup.plan.added', { domain })),
    ...plan.removedDomains.map((domain) => t('setup.plan.removed', { domain })),
    ...(plan.authority === null ? [] : [t('setup.plan.authority', { name: plan.authority })]),
    ...(plan.book === null ? [] : [t('setup.plan.book', { name: t(`setup.choice.${plan.book}`) })]),
  ];
  return (
    <>
      {lines.length + plan.settings.length === 0 && <Notice tone="calm">{t('setup.plan.nothing')}</Notice>}
      <List size="sm" className="sg-long">
        {lines.map((line) => (
          <List.Item key={line}>{line}</List.Item>
        ))}
      </List>
      <SettingsDifference entries={plan.settings} />
      <Findings findings={plan.findings} />
      {plan.leavesTryOut && <Notice tone="warn">{t('setup.plan.leaves')}</Notice>}
    </>
  );
}

export function ApplyStep({ state, onNext }: StepProps) {
  const { t } = useTranslation();
  const follow = useFollowChange();
  const form = useForm({ mode: 'stay', reason: t('setup.title') });
  const { mode, reason } = form.values;
  const leaveTryOut = mode === 'leave';
  const settings = useSettings().data;
  const isRestarting = settings?.isRestarting === true;
  const plan = useQuery({
    queryKey: [...SETUP_KEY, 'plan', leaveTryOut],
    queryFn: () => api.setup.plan.query({ leaveTryOut }),
    enabled: !isRestarting,
    staleTime: 0,
  });
  const apply = useMutation({
    mutationFn: () => api.setup.carryOut.mutate({ leaveTryOut, reason }),
    onSettled: follow,
  });
  const { reset } = apply;
  const outcome = isRestarting ? undefined : apply.data?.kind;
  const hasWorked = outcome === 'restarting' ? settings?.last?.problem === null : outcome !== 'put-back';
  useEffect(() => {
    if (outcome === undefined || outcome === 'written') return;
    reset();
    // Refetch everything, because leaving demo mode changes even the menu.
    void invalidate(ALL_QUERIES).then(() => hasWorked && onNext());
  }, [outcome, hasWorked, reset, onNext]);
  if (settings && isRestarting) return <RestartNotice state={settings} />;
  const modes = { stay: t('setup.mode.stay'), leave: t('setup.mode.leave') };
  return (
    <Stack>
      {state.tryOut && (
        <RadioGroupField label={t('setup.mode.label')} {...form.field('mode')} choices={modes} />
      )}
      <QueryResult query={plan}>{(data) => <Changes plan={data} />}</QueryResult>
      <PublicRootsNotice />
      <TextInput
        label={t('reason.label')}
        description={t('reason.help')}
        {...form.field('reason')}
        maw={560}
      />
      {settings && <RestartNotice state={settings} />}
      {apply.isPending && <Notice tone="calm">{t('setup.working')}</Notice>}
      {outcome === 'written' && <Notice tone="warn">{t('setup.written')}</Notice>}
      <ErrorNotice error={apply.error} />
      <Group gap="sm">
        <Button {...actionProps(apply)} disabled={!plan.isSuccess}>
          {t(state.tryOut && leaveTryOut ? 'setup.applyLeaving' : 'setup.apply')}
        </Button>
        <Button variant="subtle" onClick={onNext}>
          {t('setup.skip')}
        </Button>
      </Group>
    </Stack>
  );
}
