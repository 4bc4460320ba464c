/** One device: as whom it writes, what proves it, and what can be done about it. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DeviceRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { StatusBadge } from '../../../components/mark.tsx';
import { Caption, LongText, RowTitle } from '../../../components/text.tsx';
import { formatDate, formatDateTime, RelativeTime } from '../../../components/time.tsx';
import { describeCertificate } from './certificate-text.ts';
import type { DeviceAction } from './device-action-dialog.tsx';

interface LineProps {
  readonly device: DeviceRow;
  onEdit(): void;
  onAction(act: DeviceAction): void;
}

export function DeviceItem({ device, onEdit, onAction }: LineProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { name, settings, isOn, passwords, certificates, last } = device;
  const proofs = [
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
  const acts: DeviceAction[] = [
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
        <StatusBadge tone={!isOn ? 'calm' : proofs.length > 0 ? 'good' : 'warn'}>
          {t(!isOn ? 'devices.off' : proofs.length > 0 ? 'devices.on' : 'devices.noProof')}
        </StatusBadge>
      </Group>
      <LongText>
        {t('devices.writesAs', {
          senders: settings.senders.map((one) => (one === '*' ? t('devices.anybody') : one)).join(', '),
        })}
      </LongText>
      {proofs.length > 0 && <LongText>{t('devices.provenBy', { proofs: proofs.join(', ') })}</LongText>}
      {limits.length > 0 && <Caption long>{limits.join(' · ')}</Caption>}
      {last && (
        <Caption>
          {t('devices.last', { peer: last.peer })} <RelativeTime atMs={last.atMs} />
        </Caption>
      )}
      {can('devices.change') && (
        <Group gap="xs" mt="sm">
          <RowButton onClick={onEdit}>{t('devices.edit')}</RowButton>
          {acts.map((act) => (
            <RowButton key={act} onClick={() => onAction(act)}>
              {t(`devices.act.${act}.action`)}
            </RowButton>
          ))}
        </Group>
      )}
    </div>
  );
}
