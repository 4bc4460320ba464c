/** The servers that timestamp signatures, and the timestamping of the event log. */

import { FileInput, Group, PasswordInput, Stack, TextInput } from '@mantine/core';
import { IconClockCheck } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { TimeStampServerRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton, actionProps, RowButton, SecondaryButton } from '../../../components/buttons.tsx';
import { SelectField } from '../../../components/fields.tsx';
import { fileAsBase64 } from '../../../components/files.ts';
import { dialogTexts, ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDate, formatDateTime } from '../../../components/format.tsx';
import { EmptyList, PageHeader, Surface } from '../../../components/layout.tsx';
import { ListCard } from '../../../components/lists.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Hint, LongText, RowTitle } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';

export function TimeStampsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<TimeStampServerRow | 'new' | null>(null);
  const [removing, setRemoving] = useState<string | null>(null);
  const query = useQuery({ queryKey: ['time-stamps'], queryFn: () => api.timeStamps.servers.query() });
  const add = <AddButton onClick={() => setEditing('new')}>{t('timeStamps.add')}</AddButton>;
  return (
    <>
      <PageHeader
        title={t('timeStamps.title')}
        lead={t('timeStamps.lead')}
        actions={can('timeStamps.set') ? add : undefined}
      />
      <QueryResult query={query}>
        {(servers) => (
          <Stack gap="sm">
            <ListCard
              name={t('timeStamps.title')}
              rows={servers}
              columns={[{ label: t('list.address'), value: (row) => row.url }]}
              renderRow={(server) => (
                <TimeStampServerItem
                  key={server.url}
                  server={server}
                  onEdit={() => setEditing(server)}
                  onRemove={() => setRemoving(server.url)}
                />
              )}
              empty={
                <EmptyList
                  icon={IconClockCheck}
                  topic="timeStamps.none"
                  action={can('timeStamps.set') ? add : undefined}
                />
              }
            />
            {servers.length > 0 && <Hint>{t('timeStamps.rules')}</Hint>}
          </Stack>
        )}
      </QueryResult>
      {can('checkpointStamps.state') && <LogStampsCard />}
      {editing !== null && (
        <TimeStampServerDialog server={editing === 'new' ? null : editing} onClose={() => setEditing(null)} />
      )}
      <ReasonDialog
        opened={removing !== null}
        {...dialogTexts(t, 'timeStamps.remove', { server: removing ?? '' })}
        dangerous
        onClose={() => setRemoving(null)}
        onConfirm={(reason) => api.timeStamps.remove.mutate({ url: removing ?? '', reason })}
        invalidates={[['time-stamps']]}
      />
    </>
  );
}

interface ItemProps {
  readonly server: TimeStampServerRow;
  onEdit(): void;
  onRemove(): void;
}

/** One timestamp server: its settings, its trusted CAs and a test button. */
function TimeStampServerItem({ server, onEdit, onRemove }: ItemProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { url, user, policy, trusted } = server;
  const test = useAction(() => api.timeStamps.try.mutate({ url }));
  const facts = [
    ...(user === null ? [] : [t('timeStamps.signsIn', { user })]),
    ...(policy === null ? [] : [t('timeStamps.byPolicy', { policy })]),
    ...trusted.map(({ name, notAfterMs }) => t('timeStamps.trusts', { name, day: formatDate(notAfterMs) })),
  ];
  return (
    <div className="sg-row">
      <RowTitle long>{url}</RowTitle>
      <Stack gap={2} mt={4}>
        {facts.map((fact) => (
          <LongText key={fact}>{fact}</LongText>
        ))}
      </Stack>
      <Group gap="xs" mt="sm">
        <RowButton {...actionProps(test)}>{t('timeStamps.try')}</RowButton>
        {can('timeStamps.set') && (
          <>
            <RowButton onClick={onEdit}>{t('timeStamps.edit')}</RowButton>
            <RowButton onClick={onRemove}>{t('timeStamps.remove.action')}</RowButton>
          </>
        )}
      </Group>
      {test.data && (
        <Stack mt="sm">
          <Notice tone={test.data.ok ? 'good' : 'bad'}>
            {test.data.ok
              ? t('timeStamps.works', {
                  at: formatDateTime(test.data.atMs),
                  authority: test.data.authority,
                })
              : t('timeStamps.fails', { why: test.data.why })}
          </Notice>
        </Stack>
      )}
      <ErrorNotice error={test.error} />
    </div>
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
      invalidates={[['time-stamps']]}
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
function LogStampsCard() {
  const { t, i18n } = useTranslation();
  const can = useCan();
  const [selectedMinutes, setSelectedMinutes] = useState<number | null>(null);
  const query = useQuery({
    queryKey: ['log-stamps'],
    queryFn: () => api.checkpointStamps.state.query(),
    refetchInterval: REFRESH_MS,
  });
  const currentMinutes = query.data?.everyMinutes ?? OFF;
  const formatInterval = (minutes: number): string => {
    if (minutes === OFF) return t('logStamps.off');
    return minutes % MINUTES_PER_HOUR === 0
      ? t('logStamps.hours', { hours: minutes / MINUTES_PER_HOUR })
      : t('logStamps.minutes', { minutes });
  };
  const choose = async (reason: string): Promise<void> => {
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
            {last && (
              <LongText>
                {t('logStamps.last', { ...last, time: new Date(last.atMs).toLocaleString(i18n.language) })}
              </LongText>
            )}
            {failure && (
              <Notice tone="warn" title={t('alarm.log-not-stamped.what')}>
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
        onConfirm={choose}
      >
        <SelectField
          label={t('logStamps.howOften')}
          value={String(selectedMinutes ?? OFF)}
          data={[...new Set([...INTERVALS_MINUTES, currentMinutes])].map((one) => ({
            value: String(one),
            label: formatInterval(one),
          }))}
          onChange={(choice) => setSelectedMinutes(Number(choice))}
        />
      </ReasonDialog>
    </Surface>
  );
}
