/** Sets up backups, or changes their plan. */
import { Button, Group, NativeSelect, PasswordInput, Textarea, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { TextError } from '../../../api/error-text.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { NumberField } from '../../../components/number-field.tsx';
import { RadioChoice } from '../../../components/radio-choice.tsx';
import { saveFile } from '../../../components/save-file.ts';
import { newAgeKey } from './age-key.ts';
import type { BackupPlan } from './use-backups.ts';
import { BACKUPS_KEY } from './use-backups.ts';

const INTERVALS_HOURS = [1, 6, 12, 24, 168, 0] as const;

function formOf(plan: BackupPlan | null) {
  const { keys = [], target, everyHours = 24, atHourUtc = 2, keepDays = 30 } = plan ?? {};
  const place = {
    kind: 'folder' as 'folder' | 's3',
    path: '',
    url: '',
    region: 'us-east-1',
    accessKeyId: '',
  };
  return {
    ...place,
    ...target,
    trust: (target?.kind === 's3' && target.trust) || '',
    secretKey: '',
    keys: keys.join('\n'),
    everyHours,
    atHourUtc,
    keepDays,
  };
}

type Form = ReturnType<typeof formOf>;

interface FieldsProps {
  readonly form: Form;
  change(part: Partial<Form>): void;
}

interface DialogProps {
  readonly plan: BackupPlan | null;
  onClose(): void;
}

export function PlanDialog({ plan, onClose }: DialogProps) {
  const { t } = useTranslation();
  const [form, setForm] = useState(() => formOf(plan));
  const change = (part: Partial<Form>): void => setForm((before) => ({ ...before, ...part }));
  const { kind, path, url, region, accessKeyId, secretKey, everyHours, atHourUtc, keepDays } = form;
  const save = async (reason: string): Promise<void> => {
    if (/AGE-SECRET-KEY/i.test(form.keys)) throw new TextError('backup.notPrivate');
    await api.backups.set.mutate({
      keys: form.keys.split(/[\s,]+/).filter(Boolean),
      target:
        kind === 'folder'
          ? { kind, path }
          : { kind, url, region, accessKeyId, trust: form.trust.trim(), ...(secretKey && { secretKey }) },
      everyHours: everyHours as (typeof INTERVALS_HOURS)[number],
      ...{ atHourUtc, keepDays, reason },
    });
  };
  return (
    <ReasonDialog
      title={t(plan ? 'backup.change' : 'backup.setUp')}
      explanation={t('backup.planText')}
      action={t('backup.save')}
      blocked={form.keys.trim() === ''}
      onClose={onClose}
      onConfirm={save}
      invalidates={[BACKUPS_KEY]}
    >
      <KeyFields form={form} change={change} />
      <TargetFields form={form} change={change} hasSecret={plan?.target.kind === 's3'} />
      <NativeSelect
        label={t('backup.field.everyHours')}
        data={INTERVALS_HOURS.map((hours) => ({ value: String(hours), label: t(`backup.every.${hours}`) }))}
        value={everyHours}
        onChange={(event) => change({ everyHours: Number(event.currentTarget.value) })}
      />
      {everyHours > 1 && (
        <NumberField
          label={t('backup.field.atHourUtc')}
          {...{ min: 0, max: 23, value: atHourUtc }}
          onChange={(hour) => change({ atHourUtc: hour })}
        />
      )}
      <NumberField
        label={t('backup.field.keepDays')}
        description={t('backup.keepHelp')}
        {...{ min: 1, max: 3660, value: keepDays }}
        onChange={(days) => change({ keepDays: days })}
      />
    </ReasonDialog>
  );
}

function KeyFields({ form, change }: FieldsProps) {
  const { t } = useTranslation();
  const made = useMutation({
    async mutationFn() {
      const { publicKey, file } = await newAgeKey();
      saveFile({
        fileName: 'sealgate-backup.key',
        mediaType: 'application/octet-stream',
        base64: btoa(file),
      });
      change({ keys: `${form.keys}\n${publicKey}`.trim() });
    },
  });
  return (
    <>
      <Textarea
        data-autofocus
        label={t('backup.field.keys')}
        description={t('backup.keysHelp')}
        placeholder="age1…"
        value={form.keys}
        onChange={(event) => change({ keys: event.currentTarget.value })}
        spellCheck={false}
        autosize
        required
      />
      <Group>
        <Button variant="default" size="compact-sm" onClick={() => made.mutate()}>
          {t('backup.makeKey')}
        </Button>
      </Group>
      {made.isSuccess && <Notice tone="warn">{t('backup.keyMade')}</Notice>}
      {made.isError && <Notice tone="bad">{t('backup.noKeyHere')}</Notice>}
    </>
  );
}

function TargetFields({ form, change, hasSecret }: FieldsProps & { hasSecret: boolean }) {
  const { t } = useTranslation();
  const field = (name: 'path' | 'url' | 'region' | 'accessKeyId' | 'secretKey' | 'trust') => ({
    label: t(`backup.field.${name}`),
    value: form[name],
    onChange: (event: { currentTarget: { value: string } }) =>
      change({ [name]: event.currentTarget.value.trimStart() }),
    autoComplete: 'off',
    required: true,
  });
  return (
    <>
      <RadioChoice
        label={t('backup.field.kind')}
        value={form.kind}
        choices={{ folder: t('backup.kind.folder'), s3: t('backup.kind.s3') }}
        onChange={(kind) => change({ kind })}
      />
      {form.kind === 'folder' ? (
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
