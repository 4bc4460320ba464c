/** The servers that timestamp signatures, and the timestamping of the event log. */

import { FileInput, Group, PasswordInput, Stack, TextInput } from '@mantine/core';
import { IconClockCheck } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { TimeStampServerRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { fileAsBase64 } from '#ui/components/files.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate, formatDateTime } from '#ui/components/format.tsx';
import { EmptyList, PageHeader, Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { Hint, LongText, RowTitle } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { shortName } from '../certificate-text.ts';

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
              columns={[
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
              ]}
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

const OFF = 0;
const MINUTES_PER_HOUR = 60;
const INTERVALS_MINUTES = [OFF, 10, MINUTES_PER_HOUR, 24 * MINUTES_PER_HOUR];
const REFRESH_MS = 5000; // The first timestamp arrives within seconds.

/** Timestamping of the event log: the interval, the latest timestamp and any failure. */
function LogTimestampsCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [selectedMinutes, setSelectedMinutes] = useState<number | null>(null);
  const query = useQuery(
    trpc.checkpointStamps.state.queryOptions(undefined, { refetchInterval: REFRESH_MS }),
  );
  const currentMinutes = query.data?.everyMinutes ?? OFF;
  const formatInterval = (minutes: number): string => {
    if (minutes === OFF) return t('logStamps.off');
    return minutes % MINUTES_PER_HOUR === 0
      ? t('logStamps.hours', { hours: minutes / MINUTES_PER_HOUR })
      : t('logStamps.minutes', { minutes });
  };
  const saveInterval = async (reason: string): Promise<void> => {
    await api.checkpointStamps.choose.mutate({ everyMinutes: selectedMinutes || null, reason });
    await query.refetch();
  };
  return (
    <Surface title={t('logStamps.title')}>
      <QueryResult query={query}>
        {({ last, failure }) => (
          <Stack gap="sm">
            <Hint>{t('logStamps.text')}</Hint>
            <RowTitle>{formatInterval(currentMinutes)}</RowTitle>
            {last && <LongText>{t('logStamps.last', { ...last, time: formatDateTime(last.atMs) })}</LongText>}
            {failure && (
              <Notice tone="warn" title={t('alarm.log-not-stamped.what', failure)}>
                {t('alarm.log-not-stamped.do', failure)}
              </Notice>
            )}
            {can('checkpointStamps.choose') && (
              <Group>
                <SecondaryButton onClick={() => setSelectedMinutes(currentMinutes || MINUTES_PER_HOUR)}>
                  {t('logStamps.change')}
                </SecondaryButton>
              </Group>
            )}
          </Stack>
        )}
      </QueryResult>
      <ReasonDialog
        opened={selectedMinutes !== null}
        title={t('logStamps.title')}
        explanation={t('logStamps.ask')}
        action={t('logStamps.save')}
        onClose={() => setSelectedMinutes(null)}
        onConfirm={saveInterval}
      >
        <SelectField
          label={t('logStamps.howOften')}
          value={String(selectedMinutes ?? OFF)}
          data={[...new Set([...INTERVALS_MINUTES, currentMinutes])].map((minutes) => ({
            value: String(minutes),
            label: formatInterval(minutes),
          }))}
          onChange={(choice) => setSelectedMinutes(Number(choice))}
        />
      </ReasonDialog>
    </Surface>
  );
}
