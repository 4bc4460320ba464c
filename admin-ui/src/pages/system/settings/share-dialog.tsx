/** Shares this gateway's settings with its cluster through the event log, after showing what happens to each. */

import { Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { Caption, RowTitle } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { settingLabel } from './setting-texts.ts';
import { useScopeName } from './use-scope-name.ts';
import { useTrackSettingsChange } from './use-settings.ts';

type SharePlan = Awaited<ReturnType<typeof api.settings.sharePlan.query>>;

const TARGETS = ['file', 'gateway', 'site', 'cluster'] as const;

export function ShareDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const trackChange = useTrackSettingsChange();
  const form = useForm<{ target: (typeof TARGETS)[number] }>({ target: 'file' });
  const { target } = form.values;
  const differing = target === 'file' ? undefined : target;
  const plan = useQuery(trpc.settings.sharePlan.queryOptions({ differing }));

  async function share(reason: string): Promise<void> {
    const { outcome } = await api.settings.share.mutate({ differing, reason });
    await trackChange(outcome);
    if (outcome.problem !== '') throw new Error(outcome.problem);
  }

  return (
    <ReasonDialog
      needsReason={false}
      title={t('settings.share.action')}
      explanation={t('settings.share.text')}
      blocked={!plan.isSuccess}
      onClose={onClose}
      onConfirm={share}
    >
      <SelectField
        label={t('settings.share.differing')}
        data={TARGETS.map((value) => ({ value, label: t(`settings.share.target.${value}`) }))}
        {...form.field('target')}
      />
      <QueryResult query={plan}>{(data) => <ShareRows {...data} />}</QueryResult>
    </ReasonDialog>
  );
}

function ShareRows({ rows, isWritable, file }: SharePlan) {
  const { t } = useTranslation();
  const scopeName = useScopeName();
  if (rows.length === 0) return <Notice tone="calm">{t('settings.share.nothing')}</Notice>;
  return (
    <Stack gap="xs">
      {!isWritable && <Notice tone="warn">{t('settings.share.readOnly', { file })}</Notice>}
      {rows.map(({ name, action, because: reason, scope }) => (
        <div key={name}>
          <RowTitle long>{settingLabel(t, name)}</RowTitle>
          <Caption>
            {t(`settings.share.result.${reason ?? action}`, { scope: scopeName(scope ?? 'file') })}
          </Caption>
        </div>
      ))}
    </Stack>
  );
}
