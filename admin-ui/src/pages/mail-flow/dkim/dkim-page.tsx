/** The mail domains' DKIM keys, and the authentication checks for incoming mail. */

import { Button, Group, Stack } from '@mantine/core';
import { IconSignature } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DkimState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { actionProps, RowButton, SubtleButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { EmptyList, PageHeader, Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, Hint, RowTitle, StatusBadge, type Tone } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { DkimRecord } from './dkim-record.tsx';
import { MailChecksCard } from './mail-checks-card.tsx';

export function DkimPage() {
  const { t } = useTranslation();
  const [pending, setPending] = useState<DkimAction | null>(null);
  const query = useQuery(trpc.dkim.state.queryOptions());
  const confirm = async (reason: string): Promise<void> => {
    const { action = 'stop', domain = '', name = '' } = pending ?? {};
    if (action === 'make') await api.dkim.make.mutate({ domain, reason });
    if (action === 'use') await api.dkim.use.mutate({ domain, name, reason });
    if (action === 'useUnchecked') await api.dkim.use.mutate({ domain, name, unchecked: true, reason });
    if (action === 'stop') await api.dkim.stop.mutate({ domain, reason });
    if (action === 'revoke') await api.dkim.revoke.mutate({ domain, name, reason });
  };
  const action = pending?.action ?? 'stop';
  return (
    <>
      <PageHeader title={t('dkim.title')} lead={t('dkim.lead')} />
      <QueryResult query={query}>
        {(state) => (
          <>
            <Domains domains={state.domains} onAction={setPending} />
            <MailChecksCard state={state} />
          </>
        )}
      </QueryResult>
      <ReasonDialog
        needsReason={pending?.action === 'revoke'}
        opened={pending !== null}
        title={t(`dkim.${action}.title`, { domain: pending?.domain ?? '' })}
        explanation={t(`dkim.${action}.text`, { name: pending?.name ?? '' })}
        action={t(`dkim.${action}.action`)}
        dangerous={action === 'revoke' || action === 'stop'}
        onClose={() => setPending(null)}
        onConfirm={confirm}
        invalidates={[trpc.dkim]}
      />
    </>
  );
}

/** The mail domains, followed by the keys of the selected one. */
function Domains({ domains, onAction }: Pick<DkimState, 'domains'> & Pick<DomainCardProps, 'onAction'>) {
  const { t } = useTranslation();
  const [selected, setSelected] = useState('');
  const current = domains.find(({ domain }) => domain === selected) ?? domains[0];
  const isSigned = ({ keys }: DomainCardProps['row']): boolean =>
    keys.some(({ status }) => status === 'signing');
  const stateLabel = (row: DomainCardProps['row']): string =>
    t(isSigned(row) ? 'dkim.isSigned' : 'dkim.isNotSigned');
  const card = useRef<HTMLDivElement>(null);
  return (
    <>
      <DataTable
        name={t('dkim.title')}
        rows={domains}
        rowKey={({ domain }) => domain}
        openKey={current?.domain}
        onOpen={({ domain }) => {
          setSelected(domain);
          card.current?.focus();
        }}
        columns={[
          { label: t('list.domain'), value: ({ domain }) => domain },
          {
            label: t('list.state'),
            value: stateLabel,
            filter: true,
            render: (row) => (
              <StatusBadge tone={isSigned(row) ? 'good' : 'warn'}>{stateLabel(row)}</StatusBadge>
            ),
          },
          {
            label: t('dkim.keys'),
            value: ({ keys }) =>
              keys.map(({ name, status }) => `${name} (${t(`dkim.status.${status}`)})`).join(', '),
          },
        ]}
        empty={<EmptyList icon={IconSignature} topic="dkim.none" />}
      />
      {current && (
        <div ref={card} tabIndex={-1}>
          <DkimDomainCard key={current.domain} row={current} onAction={onAction} />
        </div>
      )}
    </>
  );
}

interface DomainCardProps {
  readonly row: DkimState['domains'][number];
  onAction(action: DkimAction): void;
}

/** The DKIM keys of one mail domain: which of them sign, and their DNS records. */
function DkimDomainCard({ row: { domain, keys }, onAction }: DomainCardProps) {
  const { t } = useTranslation();
  const can = useCan();
  const isSigning = keys.some(({ status }) => status === 'signing');
  const hasNewKeys = keys.some(({ status }) => status === 'new');
  return (
    <Surface title={domain} flush>
      {keys.length === 0 && (
        <BodyText px="md" pb="xs">
          {t('dkim.unsigned')}
        </BodyText>
      )}
      {keys.toReversed().map((keyPair) => (
        <KeyPairItem key={keyPair.name} keyPair={keyPair} domain={domain} onAction={onAction} />
      ))}
      {can('dkim.make') && (
        <Group gap="xs" p="md">
          {!hasNewKeys && (
            <RowButton onClick={() => onAction({ action: 'make', domain })}>
              {t(keys.length === 0 ? 'dkim.make.first' : 'dkim.make.next')}
            </RowButton>
          )}
          {isSigning && (
            <SubtleButton onClick={() => onAction({ action: 'stop', domain })}>
              {t('dkim.stop.action')}
            </SubtleButton>
          )}
        </Group>
      )}
    </Surface>
  );
}

type DkimKeyPair = DkimState['domains'][number]['keys'][number];

const TONES: Readonly<Record<DkimKeyPair['status'], Tone>> = {
  new: 'warn',
  signing: 'good',
  former: 'calm',
  revoked: 'none',
};

interface DkimAction {
  readonly action: 'make' | 'use' | 'useUnchecked' | 'stop' | 'revoke';
  readonly domain: string;
  readonly name?: string;
}

interface KeyPairItemProps {
  readonly keyPair: DkimKeyPair;
  readonly domain: string;
  onAction(action: DkimAction): void;
}

/** A pair of DKIM keys: its status, its DNS records and whether they are published. */
function KeyPairItem({ keyPair, domain, onAction }: KeyPairItemProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { name, status, records, recordsUntilMs } = keyPair;
  const dnsCheck = useAction(() => api.dkim.look.mutate({ domain, name }));
  const recordState = (record: string) => dnsCheck.data?.find((result) => result.name === record)?.found;
  // `ours` means that DNS has the record for this key.
  const isMissing = dnsCheck.data?.some((result) => result.found !== 'ours') ?? false;
  const actionHandler = (action: DkimAction['action']) => () => onAction({ action, domain, name });
  return (
    <div className="sg-row">
      <Group gap="sm">
        <RowTitle>{name}</RowTitle>
        <StatusBadge tone={TONES[status]}>{t(`dkim.status.${status}`)}</StatusBadge>
      </Group>
      <Hint>
        {recordsUntilMs === null
          ? t(`dkim.records.${status}`)
          : t('dkim.records.former', { day: formatDate(recordsUntilMs) })}
      </Hint>
      <Stack gap="sm" mt="sm">
        {records.map((record) => (
          <DkimRecord key={record.name} record={record}>
            {recordState(record.name) && (
              <StatusBadge tone={recordState(record.name) === 'ours' ? 'good' : 'bad'}>
                {t(`dkim.found.${recordState(record.name)}`)}
              </StatusBadge>
            )}
          </DkimRecord>
        ))}
      </Stack>
      <Group gap="xs" mt="sm">
        {status !== 'revoked' && <RowButton {...actionProps(dnsCheck)}>{t('dkim.look')}</RowButton>}
        {can('dkim.use') && (status === 'new' || status === 'former') && (
          <Button
            size="compact-sm"
            variant={status === 'new' ? 'filled' : 'default'}
            onClick={actionHandler('use')}
          >
            {t('dkim.use.action')}
          </Button>
        )}
        {can('dkim.use') && isMissing && status === 'new' && (
          <SubtleButton onClick={actionHandler('useUnchecked')}>{t('dkim.useUnchecked.action')}</SubtleButton>
        )}
        {can('dkim.revoke') && status !== 'revoked' && (
          <SubtleButton onClick={actionHandler('revoke')}>{t('dkim.revoke.action')}</SubtleButton>
        )}
      </Group>
      <ErrorNotice error={dnsCheck.error} />
    </div>
  );
}
