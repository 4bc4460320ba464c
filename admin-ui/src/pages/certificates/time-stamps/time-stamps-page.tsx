/** The servers that timestamp signatures, and the timestamping of the event log. */

import { FileInput, PasswordInput, Stack, TextInput } from '@mantine/core';
import { IconClockCheck } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { TimeStampServerRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { fileAsBase64 } from '#ui/components/files.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate, formatDateTime } from '#ui/components/format.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { Hint } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { shortName } from '../certificate-text.ts';
import { LogTimestampsCard } from './log-timestamps-card.tsx';

export function TimeStampsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<TimeStampServerRow | 'new' | null>(null);
  const query = useQuery(trpc.timeStamps.servers.queryOptions());
  const test = useAction((url: string) => api.timeStamps.try.mutate({ url }));
  const addButton = <AddButton onClick={() => setEditing('new')}>{t('timeStamps.add')}</AddButton>;
  const rowButtons = (row: TimeStampServerRow): RowButtonSpec[] => [
    {
      label: t('timeStamps.try'),
      shown: can('timeStamps.try'),
      loading: test.isPending && test.variables === row.url,
      onClick: () => test.mutate(row.url),
    },
    { label: t('timeStamps.edit'), shown: can('timeStamps.set'), onClick: () => setEditing(row) },
    {
      label: t('timeStamps.remove.action'),
      shown: can('timeStamps.set'),
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          {...dialogTexts(t, 'timeStamps.remove', { server: row.url })}
          dangerous
          onClose={close}
          onConfirm={(reason) => api.timeStamps.remove.mutate({ url: row.url, reason })}
          invalidates={[trpc.timeStamps]}
        />
      ),
    },
  ];
  return (
    <>
      <PageHeader
        title={t('timeStamps.title')}
        lead={t('timeStamps.lead')}
        actions={can('timeStamps.set') ? addButton : undefined}
      />
      <QueryResult query={query}>
        {(servers) => (
          <Stack gap="sm">
            <DataTable
              ordered
              name={t('timeStamps.title')}
              rows={servers}
              columns={serverColumns(t)}
              rowKey={(row) => row.url}
              rowButtons={rowButtons}
              empty={
                <EmptyList
                  icon={IconClockCheck}
                  topic="timeStamps.none"
                  action={can('timeStamps.set') ? addButton : undefined}
                />
              }
            />
            {test.data && (
              <Notice tone={test.data.ok ? 'good' : 'bad'} title={test.variables}>
                {test.data.ok
                  ? t('timeStamps.works', {
                      at: formatDateTime(test.data.atMs),
                      authority: test.data.authority,
                    })
                  : t('timeStamps.fails', { why: test.data.why })}
              </Notice>
            )}
            <ErrorNotice error={test.error} />
            {servers.length > 0 && <Hint>{t('timeStamps.rules')}</Hint>}
          </Stack>
        )}
      </QueryResult>
      {can('checkpointStamps.state') && <LogTimestampsCard />}
      {editing !== null && (
        <TimeStampServerDialog server={editing === 'new' ? null : editing} onClose={() => setEditing(null)} />
      )}
    </>
  );
}

const serverColumns = (t: TFunction): Column<TimeStampServerRow>[] => [
  { label: t('timeStamps.field.url'), value: (row) => row.url },
  { label: t('timeStamps.field.user'), value: (row) => row.user },
  { label: t('timeStamps.policy'), value: (row) => row.policy },
  {
    label: t('timeStamps.trustedCas'),
    value: ({ trusted }) =>
      trusted
        .map(
          ({ name, notAfterMs }) =>
            `${shortName(name)} (${t('certificates.until', { day: formatDate(notAfterMs) })})`,
        )
        .join(', '),
  },
];

interface ServerDialogProps {
  /** Null for a new server. */
  readonly server: TimeStampServerRow | null;
  onClose(): void;
}

function TimeStampServerDialog({ server, onClose }: ServerDialogProps) {
  const { t } = useTranslation();
  const form = useForm({
    url: server?.url ?? '',
    user: server?.user ?? '',
    password: '',
    policy: server?.policy ?? '',
    file: null as File | null,
  });
  const { url, user, password, policy, file } = form.values;
  const save = async (reason: string) =>
    api.timeStamps.set.mutate({
      url: url.trim(),
      user: user.trim() || null,
      policy: policy.trim() || null,
      ...(password !== '' && { password }),
      ...(file && { trusted: { base64: await fileAsBase64(file) } }),
      reason,
    });
  return (
    <ReasonDialog
      title={t(server ? 'timeStamps.editTitle' : 'timeStamps.add')}
      explanation={t('timeStamps.dialogText')}
      action={t('timeStamps.save')}
      blocked={url.trim() === ''}
      onClose={onClose}
      onConfirm={save}
      invalidates={[trpc.timeStamps]}
    >
      <TextInput
        type="url"
        data-autofocus
        label={t('timeStamps.field.url')}
        placeholder="https://"
        {...form.field('url')}
        readOnly={server !== null}
        required
      />
      <FileInput
        label={t('timeStamps.field.trusted')}
        description={t(server?.trusted.length ? 'timeStamps.keepsTrusted' : 'timeStamps.whichTrusted')}
        placeholder={t('timeStamps.choose')}
        accept=".pem,.crt,.cer,.der,.p7b,.p7c"
        {...form.field('file')}
        clearable
      />
      <TextInput label={t('timeStamps.field.user')} {...form.field('user')} autoComplete="off" />
      {user.trim() !== '' && (
        <PasswordInput
          label={t('timeStamps.field.password')}
          description={server?.user ? t('timeStamps.keepsPassword') : undefined}
          {...form.field('password')}
          autoComplete="new-password"
        />
      )}
      <TextInput
        label={t('timeStamps.field.policy')}
        description={t('timeStamps.policyHelp')}
        placeholder="1.3.6.1.4.1…"
        {...form.field('policy')}
      />
    </ReasonDialog>
  );
}
