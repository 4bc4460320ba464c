/** The devices and relays that submit internal mail, their credentials, and rejected attempts. */

import { Group } from '@mantine/core';
import { IconPrinter } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { DeviceRow, DevicesState } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton, RowButton } from '../../../components/buttons.tsx';
import { formatDate, formatDateTime, RelativeTime } from '../../../components/format.tsx';
import { EmptyList, PageHeader } from '../../../components/layout.tsx';
import { ListCard } from '../../../components/lists.tsx';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Caption, Hint, LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import {
  type DeviceAction,
  DeviceActionDialog,
  DeviceDialog,
  describeCertificate,
} from './device-dialogs.tsx';

export function DevicesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<DeviceRow | 'new' | null>(null);
  const [pending, setPending] = useState<{ action: DeviceAction; device: DeviceRow } | null>(null);
  const query = useQuery({ queryKey: ['devices'], queryFn: () => api.devices.list.query() });
  const add = can('devices.add') ? (
    <AddButton onClick={() => setEditing('new')}>{t('devices.add')}</AddButton>
  ) : undefined;
  return (
    <>
      <PageHeader title={t('devices.title')} lead={t('devices.lead')} actions={add} />
      <QueryResult query={query}>
        {({ devices, door: listener /* legacy name */, refused: rejected }) => (
          <>
            {listener === null && <Notice tone="warn">{t('devices.noDoor')}</Notice>}
            <ListCard
              title={t('devices.list')}
              rows={devices}
              columns={[
                { label: t('list.name'), value: (row) => row.name },
                {
                  label: t('list.state'),
                  value: (row) => t(row.isOn ? 'operators.enabled' : 'operators.disabled'),
                  filter: true,
                },
                { label: t('list.address'), value: (row) => row.settings.peers.join(' ') },
                { label: t('list.details'), value: (row) => row.settings.note },
              ]}
              renderRow={(device) => (
                <DeviceItem
                  key={device.name}
                  device={device}
                  onEdit={() => setEditing(device)}
                  onAction={(action) => setPending({ action: action, device })}
                />
              )}
              empty={<EmptyList icon={IconPrinter} topic="devices.none" action={add} />}
            />
            {listener && <Hint>{t('devices.door', { host: listener.host, ports: portsOf(listener) })}</Hint>}
            {rejected.length > 0 && <RejectedAttempts refused={rejected} />}
          </>
        )}
      </QueryResult>
      {editing !== null && (
        <DeviceDialog device={editing === 'new' ? null : editing} onClose={() => setEditing(null)} />
      )}
      {pending !== null && <DeviceActionDialog {...pending} onClose={() => setPending(null)} />}
    </>
  );
}

const portsOf = ({ port, tlsPort }: NonNullable<DevicesState['door']>): string =>
  [...(port === null ? [] : [`${port} (STARTTLS)`]), ...(tlsPort === null ? [] : [`${tlsPort} (TLS)`])].join(
    ', ',
  );

function RejectedAttempts({ refused: rejected }: Pick<DevicesState, 'refused'>) {
  const { t } = useTranslation();
  return (
    <ListCard
      title={t('devices.refused')}
      rows={rejected}
      columns={[
        { label: t('list.time'), value: (row) => row.atMs, isTime: true },
        { label: t('list.address'), value: (row) => row.peer },
        { label: t('list.name'), value: (row) => row.device },
        { label: t('reason.label'), value: (row) => t(`devices.why.${row.why}`), filter: true },
      ]}
      renderRow={({ atMs, peer, device, why, detail, count }) => (
        <div className="sg-row" key={`${peer} ${device} ${why}`}>
          <RowTitle long>{device === null ? peer : `${device} (${peer})`}</RowTitle>
          <LongText>
            {t(`devices.why.${why}`)}
            {detail !== '' && `: ${detail}`}
          </LongText>
          <Caption>
            {`${count}×, `}
            <RelativeTime atMs={atMs} />
          </Caption>
        </div>
      )}
    />
  );
}

interface DeviceItemProps {
  readonly device: DeviceRow;
  onEdit(): void;
  onAction(action: DeviceAction): void;
}

function DeviceItem({ device, onEdit, onAction }: DeviceItemProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { name, settings, isOn, passwords, certificates, last } = device;
  const credentials = [
    ...passwords.map(({ untilMs }) =>
      untilMs === null
        ? t('devices.proof.password')
        : t('devices.proof.oldPassword', { until: formatDateTime(untilMs) }),
    ),
    ...certificates.map((one) => describeCertificate(one, t)),
    ...(settings.byAddress ? [t('devices.proof.address', { peers: settings.peers.join(', ') })] : []),
  ];
  const limits = [
    ...(settings.peers.length > 0 && !settings.byAddress
      ? [t('devices.from', { peers: settings.peers.join(', ') })]
      : []),
    ...(settings.mailsPerHour === null ? [] : [t('devices.perHour', { count: settings.mailsPerHour })]),
    ...(settings.endsAtMs === null ? [] : [t('devices.ends', { day: formatDate(settings.endsAtMs) })]),
    ...(settings.note === '' ? [] : [settings.note]),
  ];
  const actions: DeviceAction[] = [
    'password',
    'certificate',
    'trust',
    ...(passwords.length + certificates.length > 0 ? (['distrust'] as const) : []),
    isOn ? 'disable' : 'enable',
    'remove',
  ];
  return (
    <div className="sg-row">
      <Group gap="sm">
        <RowTitle long>{name}</RowTitle>
        <StatusBadge tone={!isOn ? 'calm' : credentials.length > 0 ? 'good' : 'warn'}>
          {t(!isOn ? 'devices.off' : credentials.length > 0 ? 'devices.on' : 'devices.noProof')}
        </StatusBadge>
      </Group>
      <LongText>
        {t('devices.writesAs', {
          senders: settings.senders.map((one) => (one === '*' ? t('devices.anybody') : one)).join(', '),
        })}
      </LongText>
      {credentials.length > 0 && (
        <LongText>{t('devices.provenBy', { proofs: credentials.join(', ') })}</LongText>
      )}
      {limits.length > 0 && <Caption long>{limits.join(' · ')}</Caption>}
      {last && (
        <Caption>
          {t('devices.last', { peer: last.peer })} <RelativeTime atMs={last.atMs} />
        </Caption>
      )}
      {can('devices.change') && (
        <Group gap="xs" mt="sm">
          <RowButton onClick={onEdit}>{t('devices.edit')}</RowButton>
          {actions.map((action) => (
            <RowButton key={action} onClick={() => onAction(action)}>
              {t(`devices.act.${action}.action`)}
            </RowButton>
          ))}
        </Group>
      )}
    </div>
  );
}
