/** Adds or edits an alert channel. */

import { FileInput, PasswordInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { RadioGroupField } from '#ui/components/fields.tsx';
import { fileAsBase64 } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { useForm } from '#ui/components/use-form.ts';
import type { Channel } from './channel-table.tsx';

interface ChannelDialogProps {
  /** Null for a new channel. */
  readonly channel: Channel | null;
  /** Their names cannot be reused. */
  readonly existingChannels: readonly Channel[];
  onClose(): void;
}

export function ChannelDialog({ channel, existingChannels, onClose }: ChannelDialogProps) {
  const { t } = useTranslation();
  const isTargetHidden = channel?.kind === 'webhook'; // The gateway never returns a webhook's full URL.
  const form = useForm({
    name: channel?.name ?? '',
    kind: channel?.kind ?? 'mail',
    target: isTargetHidden ? '' : (channel?.target ?? ''),
    secret: '',
    file: null as File | null,
    minSeverity: channel?.least ?? 'amber',
  });
  const { name, kind, target, secret, file, minSeverity } = form.values;
  const isDuplicateName = channel === null && existingChannels.some((existing) => existing.name === name);
  const enteredFields = {
    ...(target.trim() !== '' && { target }),
    ...(kind === 'webhook' && secret !== '' && { secret }),
  };
  const save = async (reason: string): Promise<void> => {
    const trusted = kind === 'webhook' && file && { trusted: { base64: await fileAsBase64(file) } };
    await api.alarms.setChannel.mutate({
      name,
      kind,
      least: minSeverity,
      ...enteredFields,
      ...trusted,
      reason,
    });
  };
  const kinds = {
    mail: t('alarms.kind.mail'),
    webhook: t('alarms.kind.webhook'),
    syslog: t('alarms.kind.syslog'),
  };
  return (
    <ReasonDialog
      needsReason={false}
      title={t(channel ? 'alarms.editTitle' : 'alarms.add')}
      explanation={t('alarms.dialogText')}
      action={t('alarms.save')}
      blocked={name === '' || isDuplicateName || (!isTargetHidden && target.trim() === '')}
      onClose={onClose}
      onConfirm={save}
      invalidates={[trpc.alarms.channels]}
    >
      <TextInput
        data-autofocus
        label={t('alarms.field.name')}
        {...form.parsed('name', (text) => text.toLowerCase().replace(/[^a-z0-9]/g, '-'))}
        error={isDuplicateName && t('alarms.taken')}
        {...INPUTS.alarms.setChannel.name}
        readOnly={channel !== null}
        required
      />
      {channel === null && (
        <RadioGroupField<Channel['kind']>
          label={t('alarms.field.kind')}
          {...form.field('kind')}
          choices={kinds}
        />
      )}
      <TextInput
        label={t('alarms.field.target')}
        description={t(isTargetHidden ? 'alarms.keeps' : `alarms.target.${kind}`)}
        {...form.field('target')}
        autoComplete="off"
        required={!isTargetHidden}
      />
      {kind === 'webhook' && (
        <PasswordInput
          label={t('alarms.field.secret')}
          description={t('alarms.secretHelp')}
          {...form.field('secret')}
          autoComplete="new-password"
        />
      )}
      {kind === 'webhook' && (
        <FileInput
          label={t('alarms.trusted')}
          description={t('alarms.trustedHelp')}
          placeholder={t('timeStamps.choose')}
          accept=".pem,.crt,.cer,.der,.p7b,.p7c"
          {...form.field('file')}
          clearable
        />
      )}
      <RadioGroupField<Channel['least']>
        label={t('alarms.field.least')}
        {...form.field('minSeverity')}
        choices={{ amber: t('alarms.least.amber'), red: t('alarms.least.red') }}
      />
    </ReasonDialog>
  );
}
