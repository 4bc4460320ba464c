/**
 * This machine's network configuration, and any change awaiting confirmation. Such a change, a trial, is rolled back unless it is
 * confirmed in time.
 */

import { Button, Checkbox, Group, Text, Textarea, TextInput } from '@mantine/core';
import { useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api, isApiError } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { actionProps, SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime, formatDuration, formatTime } from '#ui/components/format.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText, LongText, StatusBadge } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';

const POLL_MS = 2000;

export function NetworkPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<LinkState | 'names' | null>(null);
  const query = useQuery(trpc.network.view.queryOptions(undefined, { refetchInterval: POLL_MS }));
  const refresh = (): void => void query.refetch();
  const { readOnly, trial, last } = query.data ?? {};
  const renderChangeButton = (target: LinkState | 'names', name: string) =>
    can('network.try') &&
    readOnly === null &&
    !trial && (
      <SecondaryButton
        mt="xs"
        w="fit-content"
        aria-label={`${t('network.change')}: ${name}`}
        onClick={() => setEditing(target)}
      >
        {t('network.change')}
      </SecondaryButton>
    );
  return (
    <>
      <PageHeader title={t('network.title')} lead={t('network.lead')} />
      {readOnly && <Notice tone="calm">{t(`network.readOnly.${readOnly}`)}</Notice>}
      {trial && <TrialNotice trial={trial} untilMs={query.dataUpdatedAt + trial.leftMs} onEnded={refresh} />}
      {last && !trial && (
        <Notice tone={last.end === 'kept' ? 'good' : 'warn'}>
          {t(`network.end.${last.end}`, {
            at: formatDateTime(last.atMs),
            problem: last.problem,
          })}
        </Notice>
      )}
      <QueryResult query={query}>
        {({ state }) => (
          <>
            <Card title={t('network.names')} gap={4}>
              <SettingRow name="hostname" values={[state.hostname]} />
              <SettingRow name="servers" values={state.dns.servers} />
              <SettingRow name="search" values={state.dns.search} />
              <SettingRow
                name="timeServers"
                values={state.timeServers.length > 0 ? state.timeServers : [t('network.ofSystem')]}
              />
              {renderChangeButton('names', t('network.names'))}
            </Card>
            {state.interfaces.map((link) => (
              <Card
                key={link.name}
                title={link.name}
                aside={
                  <StatusBadge tone={link.isUp ? 'good' : 'none'}>
                    {t(link.isUp ? 'network.up' : 'network.down')}
                  </StatusBadge>
                }
                gap={4}
              >
                <SettingRow name="addresses" values={link.addresses} />
                <SettingRow name="routes" values={link.routes.map(({ to, via }) => `${to} via ${via}`)} />
                <SettingRow name="given" values={link.given} />
                <SettingRow name="mac" values={[link.mac]} />
                {link.fixedBy === null
                  ? renderChangeButton(link, link.name)
                  : readOnly === null && <BodyText>{t(`network.fixedBy.${link.fixedBy}`)}</BodyText>}
              </Card>
            ))}
            {editing && (
              <NetworkDialog
                state={state}
                link={editing === 'names' ? null : editing}
                onClose={() => setEditing(null)}
                onDone={refresh}
              />
            )}
          </>
        )}
      </QueryResult>
    </>
  );
}

function SettingRow({ name, values }: { name: string; values: readonly string[] }) {
  const { t } = useTranslation();
  return (
    <LongText>
      <Text span inherit c="dimmed">
        {t(`network.field.${name}`)}:
      </Text>{' '}
      {values.join(', ') || '–'}
    </LongText>
  );
}

interface TrialProps {
  readonly trial: NonNullable<NetworkView['trial']>;
  readonly untilMs: number;
  onEnded(): void;
}

function TrialNotice({ trial: { id, stage, change }, untilMs, onEnded }: TrialProps) {
  const { t } = useTranslation();
  const can = useCan();
  const keep = useMutation({ mutationFn: () => api.network.keep.mutate({ id }), onSuccess: onEnded });
  const undo = useMutation({ mutationFn: () => api.network.undo.mutate({ id }), onSuccess: onEnded });
  const addresses =
    change.interfaces?.flatMap((link) => link.addresses.map((address) => address.split('/')[0])) ?? [];
  // Rounded to the minute, because screen readers would announce a text that changed with every poll.
  const at = formatTime(untilMs, { timeStyle: 'short' });
  return (
    <>
      <Notice tone="warn" title={t(`network.stage.${stage}`, { at })}>
        {addresses.length > 0 && t('network.elsewhere', { addresses: addresses.join(', ') })}
        {stage !== 'undoing' && can('network.keep') && (
          <Group gap="xs" mt="xs">
            <Button disabled={stage !== 'waits'} {...actionProps(keep)}>
              {t('network.keep')}
            </Button>
            <SecondaryButton {...actionProps(undo)}>{t('network.undo')}</SecondaryButton>
          </Group>
        )}
      </Notice>
      <ErrorNotice error={keep.error ?? undo.error} />
    </>
  );
}

type NetworkView = Awaited<ReturnType<typeof api.network.view.query>>;
type LinkState = NetworkView['state']['interfaces'][number];
type Change = Parameters<typeof api.network.try.mutate>[0]['change'];

interface DialogProps {
  readonly state: NetworkView['state'];
  /** Null to edit the host name, DNS and time servers. */
  readonly link: LinkState | null;
  onClose(): void;
  onDone(): void;
}

const MICROSECONDS_PER_SECOND = 1_000_000;
const TRIAL_DURATIONS_SECONDS = [120, 300, 900, 1800];

const splitWords = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

function toFormValues({ state, link }: DialogProps) {
  return {
    hostname: state.hostname,
    servers: state.dns.servers.join(', '),
    search: state.dns.search.join(', '),
    timeServers: state.timeServers.join(', '),
    addresses: link?.addresses.join(', ') ?? '',
    routes: link?.routes.map(({ to, via }) => `${to} via ${via}`).join('\n') ?? '',
    dhcp: link?.dhcp ?? false,
  };
}
type NetworkValues = ReturnType<typeof toFormValues>;

/** Includes only the changed settings, so that the rest is left untouched. */
function buildChange(form: NetworkValues, initial: NetworkValues, link: LinkState | null): Change {
  const differs = (...names: (keyof NetworkValues)[]): boolean =>
    names.some((name) => form[name] !== initial[name]);
  const routes = form.routes.split(/[\n,]/).flatMap((line) => {
    const [to, ...via] = splitWords(line).filter((word) => word !== 'via');
    return to === undefined ? [] : [{ to, via: via.join(' ') }];
  });
  return {
    ...(link &&
      differs('dhcp', 'addresses', 'routes') && {
        interfaces: [{ name: link.name, dhcp: form.dhcp, addresses: splitWords(form.addresses), routes }],
      }),
    ...(differs('hostname') && { hostname: form.hostname.trim() }),
    ...(differs('servers', 'search') && {
      dns: { servers: splitWords(form.servers), search: splitWords(form.search) },
    }),
    ...(differs('timeServers') && { timeServers: splitWords(form.timeServers) }),
  };
}

/** Applies a trial change to one interface, or to the host name, DNS and time servers. */
function NetworkDialog(props: DialogProps) {
  const { t } = useTranslation();
  const { link, onClose, onDone } = props;
  const [initial] = useState(() => toFormValues(props));
  const form = useForm({ ...initial, seconds: 300 });
  const change = buildChange(form.values, initial, link);
  // The paths are those of the request, such as `change.interfaces.0.addresses.1`.
  const showError = (error: unknown): void => {
    const invalid = (isApiError(error) && error.data?.invalid) || [];
    const fieldName = (path: string) => path.split('.').find((segment) => segment in initial);
    form.check(Object.fromEntries(invalid.map(({ field: path, message }) => [fieldName(path), message])));
  };
  const field = (name: Exclude<keyof NetworkValues, 'dhcp'>) => ({
    label: t(`network.field.${name}`),
    description: t(`network.help.${name}`),
    ...form.field(name),
  });
  return (
    <ReasonDialog
      needsReason={false}
      title={link?.name ?? t('network.names')}
      explanation={t('network.tryText')}
      action={t('network.try')}
      form={{ reset: form.reset, showError }}
      blocked={Object.keys(change).length === 0}
      onConfirm={(reason) => api.network.try.mutate({ change, seconds: form.values.seconds, reason })}
      onClose={onClose}
      onDone={onDone}
    >
      {link ? (
        <>
          <TextInput {...field('addresses')} data-autofocus />
          <Textarea {...field('routes')} autosize minRows={2} />
          <Checkbox label={t('network.dhcp')} {...form.checkbox('dhcp')} />
        </>
      ) : (
        <>
          <TextInput {...field('hostname')} data-autofocus required />
          <TextInput {...field('servers')} />
          <TextInput {...field('search')} />
          <TextInput {...field('timeServers')} />
        </>
      )}
      <SelectField
        label={t('network.time')}
        {...form.parsed('seconds', Number)}
        data={TRIAL_DURATIONS_SECONDS.map((seconds) => ({
          value: String(seconds),
          label: formatDuration(seconds * MICROSECONDS_PER_SECOND),
        }))}
      />
    </ReasonDialog>
  );
}
