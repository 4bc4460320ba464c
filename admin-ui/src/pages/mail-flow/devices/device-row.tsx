/** One device: as whom it writes, what proves it, and what can be done about it. */
import { Button, Group, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DeviceRow } from '../../../api/types.ts';
import { useMay } from '../../../auth/use-session.ts';
import { Mark } from '../../../components/mark.tsx';
import { Ago, dayOf, fullTime } from '../../../components/time.tsx';
import { certificateWords } from './certificate-text.ts';
import type { DeviceAct } from './device-action-dialog.tsx';

interface LineProps {
  readonly device: DeviceRow;
  onEdit(): void;
  onAct(act: DeviceAct): void;
}

export function DeviceLine({ device, onEdit, onAct }: LineProps) {
  const { t, i18n } = useTranslation();
  const may = useMay();
  const { name, settings, isOn, passwords, certificates, last } = device;
  const proofs = [
    ...passwords.map(({ untilMs }) =>
      untilMs === null
        ? t('devices.proof.password')
        : t('devices.proof.oldPassword', { until: fullTime(untilMs, i18n.language) }),
    ),
    ...certificates.map((one) => certificateWords(one, t)),
    ...(settings.byAddress ? [t('devices.proof.address', { peers: settings.peers.join(', ') })] : []),
  ];
  const limits = [
    ...(settings.peers.length > 0 && !settings.byAddress
      ? [t('devices.from', { peers: settings.peers.join(', ') })]
      : []),
    ...(settings.mailsPerHour === null ? [] : [t('devices.perHour', { count: settings.mailsPerHour })]),
    ...(settings.endsAtMs === null
      ? []
      : [t('devices.ends', { day: dayOf(settings.endsAtMs, i18n.language) })]),
    ...(settings.note === '' ? [] : [settings.note]),
  ];
  const acts: DeviceAct[] = [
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
        <Text size="sm" fw={600} className="sg-long">
          {name}
        </Text>
        <Mark tone={!isOn ? 'calm' : proofs.length > 0 ? 'good' : 'warn'}>
          {t(!isOn ? 'devices.off' : proofs.length > 0 ? 'devices.on' : 'devices.noProof')}
        </Mark>
      </Group>
      <Text size="sm" className="sg-long">
        {t('devices.writesAs', {
          senders: settings.senders.map((one) => (one === '*' ? t('devices.anybody') : one)).join(', '),
        })}
      </Text>
      {proofs.length > 0 && (
        <Text size="sm" className="sg-long">
          {t('devices.provenBy', { proofs: proofs.join(', ') })}
        </Text>
      )}
      {limits.length > 0 && (
        <Text size="xs" c="dimmed" className="sg-long">
          {limits.join(' · ')}
        </Text>
      )}
      {last && (
        <Text size="xs" c="dimmed">
          {t('devices.last', { peer: last.peer })} <Ago atMs={last.atMs} />
        </Text>
      )}
      {may('devices.change') && (
        <Group gap="xs" mt="sm">
          <Button size="compact-sm" variant="default" onClick={onEdit}>
            {t('devices.edit')}
          </Button>
          {acts.map((act) => (
            <Button key={act} size="compact-sm" variant="default" onClick={() => onAct(act)}>
              {t(`devices.act.${act}.action`)}
            </Button>
          ))}
        </Group>
      )}
    </div>
  );
}
