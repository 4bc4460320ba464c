/** One alert channel: its row with target, status and test button, and its dialog. */

import { Box, FileInput, PasswordInput, TextInput } from '@mantine/core';
import { IconBell } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RadioGroupField } from '#ui/components/fields.tsx';
import { fileAsBase64 } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { EmptyList } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { StatusBadge } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';

export type Channel = Awaited<ReturnType<typeof api.alarms.channels.query>>[number];

interface ChannelTableProps {
  readonly channels: readonly Channel[];
  onEdit(channel: Channel): void;
}

export function ChannelTable({ channels, onEdit }: ChannelTableProps) {
  const { t } = useTranslation();
  const can = useCan();
  const test = useAction((name: string) => api.alarms.test.mutate({ name }), {
    invalidates: [trpc.alarms.channels],
  });
  const labelProps = (text: string, name: string) => ({ label: t(text), ariaLabel: `${t(text)}: ${name}` });
  const describeDelivery = ({ failure, sentAtMs }: Channel): string => {
    if (failure)
      return t('alarms.fails', { time: formatDateTime(failure.sinceMs), problem: failure.problem });
    return sentAtMs === null ? '' : t('alarms.lastSent', { time: formatDateTime(sentAtMs) });
  };
  const rowButtons = (row: Channel): RowButtonSpec[] => [
    {
      ...labelProps('alarms.test', row.name),
      shown: can('alarms.test'),
      loading: test.isPending && test.variables === row.name,
      onClick: () => test.mutate(row.name),
    },
    { ...labelProps('alarms.edit', row.name), shown: can('alarms.setChannel'), onClick: () => onEdit(row) },
    {
      ...labelProps('alarms.remove', row.name),
      shown: can('alarms.removeChannel'),
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          needsReason={false}
          title={t('alarms.removeTitle')}
          explanation={t('alarms.removeText', { name: row.name })}
          action={t('alarms.remove')}
          dangerous
          onClose={close}
          onConfirm={(reason) => api.alarms.removeChannel.mutate({ name: row.name, reason })}
          invalidates={[trpc.alarms.channels]}
        />
      ),
    },
  ];
  return (
    <>
      <DataTable
        bare
        name={t('alarms.channels')}
        rows={channels}
        columns={[
          { label: t('alarms.field.name'), value: (row) => row.name },
          { label: t('alarms.field.kind'), value: (row) => t(`alarms.kind.${row.kind}`), filter: true },
          { label: t('alarms.field.target'), value: (row) => row.target },
          { label: t('alarms.title'), value: (row) => t(`alarms.least.${row.least}`) },
          {
            label: t('list.state'),
            value: describeDelivery,
            render: (row) =>
              describeDelivery(row) && (
                <StatusBadge tone={row.failure ? 'bad' : 'none'} wraps>
                  {describeDelivery(row)}
                </StatusBadge>
              ),
          },
        ]}
        rowKey={(row) => row.name}
        rowButtons={rowButtons}
        empty={<EmptyList icon={IconBell} topic="alarms.none" />}
      />
      {(test.isSuccess || test.isError) && (
        <Box p="md">
          {test.data && (
            <Notice tone={test.data.problem === null ? 'calm' : 'bad'} title={test.variables}>
              {test.data.problem === null
                ? t('alarms.sent')
                : t('alarms.notSent', { problem: test.data.problem })}
            </Notice>
          )}
          <ErrorNotice error={test.error} />
        </Box>
      )}
    </>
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
