/** One device: as whom it writes, what proves it, and what can be done about it. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DeviceRow } from '../../../api/types.ts';
import { useMay } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { Mark } from '../../../components/mark.tsx';
import { Caption, LongText, RowTitle } from '../../../components/text.tsx';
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
        <RowTitle long>{name}</RowTitle>
        <Mark tone={!isOn ? 'calm' : proofs.length > 0 ? 'good' : 'warn'}>
          {t(!isOn ? 'devices.off' : proofs.length > 0 ? 'devices.on' : 'devices.noProof')}
        </Mark>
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
          {t('devices.last', { peer: last.peer })} <Ago atMs={last.atMs} />
        </Caption>
      )}
      {may('devices.change') && (
        <Group gap="xs" mt="sm">
          <RowButton onClick={onEdit}>{t('devices.edit')}</RowButton>
          {acts.map((act) => (
            <RowButton key={act} onClick={() => onAct(act)}>
              {t(`devices.act.${act}.action`)}
            </RowButton>
          ))}
        </Group>
      )}
    </div>
  );
}
