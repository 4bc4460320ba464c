/** Creates or edits the backup plan. */

import { Group, PasswordInput, Textarea, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { NumberField, RadioGroupField } from '#ui/components/fields.tsx';
import { saveFile } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatTime } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { timeZone } from '#ui/components/time-zone.ts';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { generateAgeKey } from './age-key.ts';
import type { BackupPlan } from './use-backups.ts';

const HOURS = Array.from({ length: 24 }, (_, hour) => hour);

/** The plan is stored in UTC, so its local time moves with daylight saving time. */
export function formatHour(hourUtc: number): string {
  const local = formatTime(new Date().setUTCHours(hourUtc, 0, 0, 0), { timeStyle: 'short' });
  return timeZone() === 'UTC' ? `${local} UTC` : `${local} ${timeZone()} (${hourUtc}:00 UTC)`;
}

const INTERVALS_HOURS = [1, 6, 12, 24, 168, 0] as const;

function toFormValues(plan: BackupPlan | null) {
  const { keys = [], target, everyHours = 24, atHourUtc = 2, keepDays = 30 } = plan ?? {};
  const targetDefaults = {
    kind: 'folder' as 'folder' | 's3',
    path: '',
    url: '',
    region: 'us-east-1',
    accessKeyId: '',
  };
  return {
    ...targetDefaults,
    ...target,
    trust: (target?.kind === 's3' && target.trust) || '',
    secretKey: '',
    keys: keys.join('\n'),
    everyHours,
    atHourUtc,
    keepDays,
  };
}

interface FieldsProps {
  readonly form: Form<ReturnType<typeof toFormValues>>;
}

export function PlanDialog({ plan, onClose }: { plan: BackupPlan | null; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm(toFormValues(plan));
  const { keys, kind, path, url, region, accessKeyId, secretKey, trust, everyHours, atHourUtc, keepDays } =
    form.values;
  const save = async (reason: string): Promise<void> => {
    if (/AGE-SECRET-KEY/i.test(keys)) throw new TextError('backup.notPrivate');
    await api.backups.set.mutate({
      keys: keys.split(/[\s,]+/).filter(Boolean),
      target:
        kind === 'folder'
          ? { kind, path }
          : { kind, url, region, accessKeyId, trust: trust.trim(), ...(secretKey && { secretKey }) },
      everyHours: everyHours as (typeof INTERVALS_HOURS)[number],
      atHourUtc,
      keepDays,
      reason,
    });
  };
  return (
    <ReasonDialog
      title={t(plan ? 'backup.change' : 'backup.setUp')}
      explanation={t('backup.planText')}
      action={t('backup.save')}
      blocked={keys.trim() === ''}
      onClose={onClose}
      onConfirm={save}
      invalidates={[trpc.backups.state]}
    >
      <KeyFields form={form} />
      <TargetFields form={form} hasSecret={plan?.target.kind === 's3'} />
      <SelectField
        label={t('backup.field.everyHours')}
        data={INTERVALS_HOURS.map((hours) => ({ value: String(hours), label: t(`backup.every.${hours}`) }))}
        {...form.parsed('everyHours', Number)}
      />
      {everyHours > 1 && (
        <SelectField
          label={t('backup.field.atHourUtc')}
          data={HOURS.map((hour) => ({ value: String(hour), label: formatHour(hour) }))}
          {...form.parsed('atHourUtc', Number)}
        />
      )}
      <NumberField
        label={t('backup.field.keepDays')}
        description={t('backup.keepHelp')}
        {...INPUTS.backups.set.keepDays}
        {...form.field('keepDays')}
      />
    </ReasonDialog>
  );
}

function KeyFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  const createKey = useMutation({
    async mutationFn() {
      const { publicKey, file } = await generateAgeKey();
      saveFile({
        fileName: 'sealgate-backup.key',
        mediaType: 'application/octet-stream',
        base64: btoa(file),
      });
      form.setValues({ keys: `${form.values.keys}\n${publicKey}`.trim() });
    },
  });
  return (
    <>
      <Textarea
        data-autofocus
        label={t('backup.field.keys')}
        description={t('backup.keysHelp')}
        placeholder="age1…"
        {...form.field('keys')}
        spellCheck={false}
        autosize
        required
      />
      <Group>
        <RowButton onClick={() => createKey.mutate()}>{t('backup.makeKey')}</RowButton>
      </Group>
      {createKey.isSuccess && <Notice tone="warn">{t('backup.keyMade')}</Notice>}
      {createKey.isError && <Notice tone="bad">{t('backup.noKeyHere')}</Notice>}
    </>
  );
}

function TargetFields({ form, hasSecret }: FieldsProps & { hasSecret: boolean }) {
  const { t } = useTranslation();
  const field = (name: 'path' | 'url' | 'region' | 'accessKeyId' | 'secretKey' | 'trust') => ({
    label: t(`backup.field.${name}`),
    ...form.parsed(name, (text) => text.trimStart()),
    autoComplete: 'off',
    required: true,
  });
  return (
    <>
      <RadioGroupField
        label={t('backup.field.kind')}
        {...form.field('kind')}
        choices={{ folder: t('backup.kind.folder'), s3: t('backup.kind.s3') }}
      />
      {form.values.kind === 'folder' ? (
        <TextInput {...field('path')} description={t('backup.pathHelp')} placeholder="/mnt/backup" />
      ) : (
        <>
          <TextInput {...field('url')} type="url" placeholder="https://s3.example.org/bucket/sealgate" />
          <TextInput {...field('region')} />
          <TextInput {...field('accessKeyId')} />
          <PasswordInput
            {...field('secretKey')}
            description={hasSecret ? t('backup.keepsSecret') : undefined}
            autoComplete="new-password"
            required={!hasSecret}
          />
          <Textarea {...field('trust')} description={t('backup.trustHelp')} rows={2} required={false} />
        </>
      )}
    </>
  );
}
