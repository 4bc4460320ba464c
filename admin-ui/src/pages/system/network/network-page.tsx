/**
 * This machine's network configuration, and any change awaiting confirmation. Such a change, a trial, is rolled back unless it is
 * confirmed in time.
 */

import { Button, Group, Text } from '@mantine/core';
import { useMutation, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { actionProps, SecondaryButton } from '#ui/components/buttons.tsx';
import { formatDateTime, formatTime } from '#ui/components/format.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, LongText, StatusBadge } from '#ui/components/text.tsx';
import { type LinkState, NetworkDialog, type NetworkView } from './network-dialog.tsx';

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
              <LinkCard key={link.name} link={link}>
                {link.fixedBy === null
                  ? renderChangeButton(link, link.name)
                  : readOnly === null && <BodyText>{t(`network.fixedBy.${link.fixedBy}`)}</BodyText>}
              </LinkCard>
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

function LinkCard({ link, children }: { link: LinkState; children: ReactNode }) {
  const { t } = useTranslation();
  const badge = (
    <StatusBadge tone={link.isUp ? 'good' : 'none'}>
      {t(link.isUp ? 'network.up' : 'network.down')}
    </StatusBadge>
  );
  return (
    <Card title={link.name} aside={badge} gap={4}>
      <SettingRow name="addresses" values={link.addresses} />
      <SettingRow name="routes" values={link.routes.map(({ to, via }) => `${to} via ${via}`)} />
      <SettingRow name="given" values={link.given} />
      <SettingRow name="mac" values={[link.mac]} />
      {children}
    </Card>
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
