/** The devices and relays that submit internal mail, their credentials, and rejected attempts. */

import {
  IconCertificate,
  IconKey,
  IconPlayerPause,
  IconPlayerPlay,
  IconPrinter,
  IconShieldCheck,
  IconShieldX,
  IconTrash,
} from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { DeviceRow, DevicesState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton, RowButton } from '#ui/components/buttons.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { RowMenu } from '#ui/components/row-menu.tsx';
import { Hint } from '#ui/components/text.tsx';
import { OtherGatewaysNotice } from '#ui/pages/system/alerts/other-gateways.tsx';
import { type DeviceAction, DeviceActionDialog } from './device-action-dialog.tsx';
import { deviceColumns } from './device-columns.tsx';
import { DeviceDialog } from './device-dialog.tsx';

export function DevicesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<DeviceRow | 'new' | null>(null);
  const [pending, setPending] = useState<{ action: DeviceAction; device: DeviceRow } | null>(null);
  const query = useQuery(trpc.devices.list.queryOptions());
  const addButton = can('devices.add') ? (
    <AddButton onClick={() => setEditing('new')}>{t('devices.add')}</AddButton>
  ) : undefined;
  const rowActions = (device: DeviceRow) => (
    <>
      <RowButton aria-label={`${t('devices.edit')}: ${device.name}`} onClick={() => setEditing(device)}>
        {t('devices.edit')}
      </RowButton>
      <RowMenu<DeviceAction>
        label={`${t('list.actions')}: ${device.name}`}
        items={menuItems(device)}
        getLabel={(action) => t(`devices.act.${action}.action`)}
        onAction={(action) => setPending({ action, device })}
      />
    </>
  );
  return (
    <>
      <PageHeader title={t('devices.title')} lead={t('devices.lead')} actions={addButton} />
      <OtherGatewaysNotice topic="devices" />
      <QueryResult query={query}>
        {({
          devices,
          door: listener, // legacy name
          refused: rejected,
        }) => (
          <>
            {listener === null && <Notice tone="warn">{t('devices.noDoor')}</Notice>}
            <DataTable
              name={t('devices.list')}
              title={t('devices.list')}
              rows={devices}
              rowKey={({ name }) => name}
              columns={deviceColumns(t)}
              rowActions={can('devices.change') ? rowActions : undefined}
              empty={<EmptyList icon={IconPrinter} topic="devices.none" action={addButton} />}
            />
            {listener && (
              <Hint>{t('devices.door', { host: listener.host, ports: formatPorts(listener) })}</Hint>
            )}
            {rejected.length > 0 && <RejectedAttempts attempts={rejected} />}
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

/** `door` is the API's name for the submission listener (legacy name). */
function formatPorts({ port, tlsPort }: NonNullable<DevicesState['door']>): string {
  const ports = [port !== null && `${port} (STARTTLS)`, tlsPort !== null && `${tlsPort} (TLS)`];
  return ports.filter(Boolean).join(', ');
}

function RejectedAttempts({ attempts }: { attempts: DevicesState['refused'] }) {
  const { t } = useTranslation();
  return (
    <DataTable
      name={t('devices.refused')}
      title={t('devices.refused')}
      rows={attempts}
      rowKey={({ peer, device, why: reason }) => `${peer} ${device} ${reason}`}
      columns={[
        { label: t('list.time'), value: (row) => row.atMs, isTime: true },
        { label: t('list.address'), value: (row) => row.peer },
        { label: t('list.name'), value: (row) => row.device },
        { label: t('reason.label'), value: (row) => t(`devices.why.${row.why}`), filter: true },
        { label: t('list.details'), value: (row) => row.detail },
        { label: t('devices.attempts'), value: (row) => row.count, fit: 'number' },
      ]}
    />
  );
}

const menuItems = ({ isOn, passwords, certificates }: DeviceRow) =>
  [
    { action: 'password', icon: IconKey, visible: true },
    { action: 'certificate', icon: IconCertificate, visible: true },
    { action: 'trust', icon: IconShieldCheck, visible: true },
    { action: 'distrust', icon: IconShieldX, visible: passwords.length + certificates.length > 0 },
    { action: 'disable', icon: IconPlayerPause, visible: isOn },
    { action: 'enable', icon: IconPlayerPlay, visible: !isOn },
    { action: 'remove', icon: IconTrash, visible: true },
  ] as const;
