/** One alert channel: its row with target, status and test button, and its dialog. */

import { FileInput, Group, PasswordInput, Stack, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { RadioGroupField } from '../../../components/fields.tsx';
import { fileAsBase64 } from '../../../components/files.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDateTime } from '../../../components/format.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';

export type Channel = Awaited<ReturnType<typeof api.alarms.channels.query>>[number];

interface ChannelItemProps {
  readonly channel: Channel;
  onEdit(): void;
  onRemove(): void;
}

export function ChannelItem({ channel, onEdit, onRemove }: ChannelItemProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { name, kind, target, least: minSeverity, sentAtMs, failure } = channel;
  const test = useAction(() => api.alarms.test.mutate({ name }), { invalidates: [['alarms', 'channels']] });
  const button = (needs: string, text: string, onClick: () => void, loading = false) =>
    can(needs) && (
      <RowButton aria-label={`${text}: ${name}`} {...{ onClick, loading }}>
        {text}
      </RowButton>
    );
  return (
    <Stack className="sg-row" gap={4}>
      <RowTitle>{name}</RowTitle>
      <LongText>{[t(`alarms.kind.${kind}`), target, t(`alarms.least.${minSeverity}`)].join(' · ')}</LongText>
      {failure !== null && (
        <StatusBadge tone="bad" wraps>
          {t('alarms.fails', {
            time: formatDateTime(failure.sinceMs),
            problem: failure.problem,
          })}
        </StatusBadge>
      )}
      {failure === null && sentAtMs !== null && (
        <StatusBadge tone="none" wraps>
          {t('alarms.lastSent', { time: formatDateTime(sentAtMs) })}
        </StatusBadge>
      )}
      <Group gap="xs" my={4}>
        {button('alarms.test', t('alarms.test'), () => test.mutate(), test.isPending)}
        {button('alarms.setChannel', t('alarms.edit'), onEdit)}
        {button('alarms.removeChannel', t('alarms.remove'), onRemove)}
      </Group>
      {test.data && (
        <Notice tone={test.data.problem === null ? 'calm' : 'bad'}>
          {test.data.problem === null
            ? t('alarms.sent')
            : t('alarms.notSent', { problem: test.data.problem })}
        </Notice>
      )}
      <ErrorNotice error={test.error} />
    </Stack>
  );
}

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
    least: channel?.least ?? 'amber',
  });
  const { name, kind, target, secret, file, least: minSeverity } = form.values;
  const isDuplicateName = channel === null && existingChannels.some((one) => one.name === name);
  const entered = {
    ...(target.trim() !== '' && { target }),
    ...(kind === 'webhook' && secret !== '' && { secret }),
  };
  const save = async (reason: string): Promise<void> => {
    const trusted = kind === 'webhook' && file && { trusted: { base64: await fileAsBase64(file) } };
    await api.alarms.setChannel.mutate({ name, kind, least: minSeverity, ...entered, ...trusted, reason });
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
      invalidates={[['alarms', 'channels']]}
    >
      <TextInput
        data-autofocus
        label={t('alarms.field.name')}
        {...form.parsed('name', (text) => text.toLowerCase().replace(/[^a-z0-9]/g, '-'))}
        error={isDuplicateName && t('alarms.taken')}
        maxLength={40}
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
        {...form.field('least')}
        choices={{ amber: t('alarms.least.amber'), red: t('alarms.least.red') }}
      />
    </ReasonDialog>
  );
}
