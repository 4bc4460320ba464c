/** The service address, and which gateway holds it. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { BodyText, LongText, RowTitle } from '#ui/components/text.tsx';
import { RestartNotice } from '#ui/pages/system/settings/settings-notices.tsx';
import { useSettings } from '#ui/pages/system/settings/use-settings.ts';
import {
  AddressDialog,
  GatewayAddressDialog,
  KeepalivedDialog,
  RemoveAddressDialog,
} from './address-dialogs.tsx';
import { type GatewayRow, GatewayTable } from './address-table.tsx';

const REFRESH_MS = 3_000;

export function AddressCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [dialog, setDialog] = useState<'set' | 'remove' | 'keepalived' | GatewayRow | null>(null);
  const [hasChanged, setHasChanged] = useState(false);
  const { data, error, isError } = useQuery(
    trpc.serviceAddress.status.queryOptions(undefined, {
      refetchInterval: REFRESH_MS,
      enabled: can('serviceAddress.status'),
    }),
  );
  if (!data) return <LoadFailure title={t('serviceAddress.title')} error={error} />;
  const { name, addresses, gateways } = data;
  const isSet = name !== null || addresses.length > 0;
  const canChange = can('serviceAddress.set');
  const holders = gateways.filter(({ state }) => state?.held.some((address) => addresses.includes(address)));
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
          <GatewayTable gateways={gateways} onEdit={canChange ? setDialog : null} />
        </>
      )}
      <Group gap="xs">
        {canChange && (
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
