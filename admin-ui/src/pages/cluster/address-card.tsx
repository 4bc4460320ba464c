/** The service address, and which gateway holds it. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { ServiceAddressStatus } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { Card } from '../../components/layout.tsx';
import { Notice } from '../../components/notice.tsx';
import { LoadFailure } from '../../components/query-result.tsx';
import { BodyText, Caption, LongText, RowTitle, StatusBadge } from '../../components/text.tsx';
import { RestartNotice, useSettings } from '../system/settings/settings-change.tsx';
import {
  AddressDialog,
  GatewayAddressDialog,
  KeepalivedDialog,
  RemoveAddressDialog,
} from './address-dialogs.tsx';

const REFRESH_MS = 3_000;

type Row = ServiceAddressStatus['gateways'][number];

export function AddressCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [dialog, setDialog] = useState<'set' | 'remove' | 'keepalived' | Row | null>(null);
  const [hasChanged, setHasChanged] = useState(false);
  const { data, error, isError } = useQuery({
    queryKey: ['cluster', 'address'],
    queryFn: () => api.serviceAddress.status.query(),
    refetchInterval: REFRESH_MS,
    enabled: can('serviceAddress.status'),
  });
  if (!data) return <LoadFailure title={t('serviceAddress.title')} error={error} />;
  const { name, addresses, gateways } = data;
  const isSet = name !== null || addresses.length > 0;
  const mayChange = can('serviceAddress.set');
  const holders = gateways.filter(({ state }) => state?.held.some((one) => addresses.includes(one)));
  const dialogProps = { onClose: () => setDialog(null), onChanged: () => setHasChanged(true) };
  return (
    <Card title={t('serviceAddress.title')} gap="md">
      {hasChanged && can('settings.state') && <ChangeProgress />}
      {isSet ? (
        <Stack gap={4}>
          {name !== null && <RowTitle long>{name}</RowTitle>}
          <LongText>{addresses.join(', ') || t('serviceAddress.external')}</LongText>
        </Stack>
      ) : (
        <BodyText>{t('serviceAddress.none')}</BodyText>
      )}
      {addresses.length > 0 && isError && <Notice tone="warn">{t('serviceAddress.unknown')}</Notice>}
      {addresses.length > 0 && !isError && (
        <>
          {holders.length === 0 && <BodyText>{t('serviceAddress.unheld')}</BodyText>}
          {gateways.map((row) => (
            <GatewayRow
              key={row.name}
              row={row}
              onEdit={mayChange && row.state ? () => setDialog(row) : null}
            />
          ))}
        </>
      )}
      <Group gap="xs">
        {mayChange && (
          <SecondaryButton onClick={() => setDialog('set')}>
            {t(isSet ? 'serviceAddress.change' : 'serviceAddress.set.title')}
          </SecondaryButton>
        )}
        {addresses.length > 0 && gateways[0]?.state?.isManaged === false && (
          <SecondaryButton onClick={() => setDialog('keepalived')}>
            {t('serviceAddress.keepalived.title')}
          </SecondaryButton>
        )}
        {isSet && can('serviceAddress.remove') && (
          <SecondaryButton onClick={() => setDialog('remove')}>
            {t('serviceAddress.remove.title')}
          </SecondaryButton>
        )}
      </Group>
      {dialog === 'set' && <AddressDialog status={data} {...dialogProps} />}
      {dialog === 'remove' && <RemoveAddressDialog {...dialogProps} />}
      {dialog === 'keepalived' && <KeepalivedDialog onClose={dialogProps.onClose} />}
      {typeof dialog === 'object' && dialog?.state && (
        <GatewayAddressDialog gateway={dialog.name} state={dialog.state} {...dialogProps} />
      )}
    </Card>
  );
}

function ChangeProgress() {
  const { data } = useSettings();
  return data ? <RestartNotice state={data} /> : null;
}

function describeState({ state }: Row, t: TFunction): string {
  if (state === null) return t('serviceAddress.state.silent');
  if (state.addresses.length === 0) return t('serviceAddress.state.unset');
  if (state.problem)
    return t(`serviceAddress.problem.${state.problem.code}`, { detail: state.problem.detail });
  return t(`serviceAddress.state.${state.isManaged ? (state.standing ?? 'off') : 'unmanaged'}`);
}

function GatewayRow({ row, onEdit }: { row: Row; onEdit: (() => void) | null }) {
  const { t } = useTranslation();
  const { name, isThis, state } = row;
  const isWell =
    state && !state.problem && state.withoutSmtp.length === 0 && (state.standing ?? 'ready') === 'ready';
  return (
    <Group justify="space-between" wrap="nowrap" align="flex-start" gap="sm">
      <div style={{ minWidth: 0 }}>
        <RowTitle long>{isThis ? t('cluster.here', { name }) : name}</RowTitle>
        <LongText>{describeState(row, t)}</LongText>
        {state?.interface && (
          <Caption long>
            {t('serviceAddress.facts', { device: state.interface, priority: state.priority })}
          </Caption>
        )}
        {state?.unreachable.map((listener) => (
          <Caption long key={`${listener.setting} ${listener.port}`}>
            {t('serviceAddress.answersOnly', { ...listener })}
          </Caption>
        ))}
      </div>
      <Stack gap={4} align="flex-end" style={{ flexShrink: 0 }}>
        {state && state.held.length > 0 && (
          <StatusBadge tone={isWell ? 'good' : 'warn'}>{t('serviceAddress.holds')}</StatusBadge>
        )}
        {onEdit && (
          <SecondaryButton
            size="compact-xs"
            aria-label={`${t('serviceAddress.edit')}: ${t('serviceAddress.gateway.title', { name })}`}
            onClick={onEdit}
          >
            {t('serviceAddress.edit')}
          </SecondaryButton>
        )}
      </Stack>
    </Group>
  );
}
