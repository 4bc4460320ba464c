/** The columns of the table of devices. */

import type { TFunction } from 'i18next';
import type { DeviceRow } from '#ui/api/types.ts';
import { formatDate, formatDateTime, Time } from '#ui/components/format.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { Caption, StatusBadge } from '#ui/components/text.tsx';
import { describeCertificate } from './device-action-dialog.tsx';

const TONES = { off: 'calm', on: 'good', noProof: 'warn' } as const;

const describeCredentials = ({ settings, passwords, certificates }: DeviceRow, t: TFunction): string[] => [
  ...passwords.map(({ untilMs }) =>
    untilMs === null
      ? t('devices.proof.password')
      : t('devices.proof.oldPassword', { until: formatDateTime(untilMs) }),
  ),
  ...certificates.map((certificate) => describeCertificate(certificate, t)),
  ...(settings.byAddress ? [t('devices.proof.address', { peers: settings.peers.join(', ') })] : []),
];

const describeSettings = ({ settings }: DeviceRow, t: TFunction): string[] => [
  ...(settings.peers.length > 0 && !settings.byAddress
    ? [t('devices.from', { peers: settings.peers.join(', ') })]
    : []),
  ...(settings.mailsPerHour === null ? [] : [t('devices.perHour', { count: settings.mailsPerHour })]),
  ...(settings.endsAtMs === null ? [] : [t('devices.ends', { day: formatDate(settings.endsAtMs) })]),
  ...(settings.note === '' ? [] : [settings.note]),
];

export function deviceColumns(t: TFunction): Column<DeviceRow>[] {
  const deviceState = (row: DeviceRow): keyof typeof TONES => {
    if (!row.isOn) return 'off';
    return describeCredentials(row, t).length > 0 ? 'on' : 'noProof';
  };
  return [
    { label: t('list.name'), value: ({ name }) => name },
    {
      label: t('list.state'),
      value: (row) => t(`devices.${deviceState(row)}`),
      filter: true,
      render: (row) => (
        <StatusBadge tone={TONES[deviceState(row)]}>{t(`devices.${deviceState(row)}`)}</StatusBadge>
      ),
    },
    {
      label: t('devices.field.senders'),
      value: ({ settings }) =>
        settings.senders.map((sender) => (sender === '*' ? t('devices.anybody') : sender)).join(', '),
    },
    { label: t('devices.credentials'), value: (row) => describeCredentials(row, t).join(', ') },
    { label: t('list.details'), value: (row) => describeSettings(row, t).join(' · ') },
    {
      label: t('devices.lastMessage'),
      value: ({ last }) => last?.atMs ?? null,
      isTime: true,
      render: ({ last }) =>
        last && (
          <>
            <Time atMs={last.atMs} />
            <Caption>{last.peer}</Caption>
          </>
        ),
    },
  ];
}
