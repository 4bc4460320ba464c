/** The service address, and which gateway holds it. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { ServiceAddressStatus } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { Card } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { BodyText, LongText, RowTitle, StatusBadge } from '#ui/components/text.tsx';
import { RestartNotice, useSettings } from '#ui/pages/system/settings/settings-change.tsx';
import {
  AddressDialog,
  GatewayAddressDialog,
  KeepalivedDialog,
  RemoveAddressDialog,
} from './address-dialogs.tsx';

const REFRESH_MS = 3_000;

/** In a gateway's `state`, `held` lists the addresses that it holds, and `standing` is its readiness. */
type GatewayRow = ServiceAddressStatus['gateways'][number];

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
          <DataTable<GatewayRow>
            bare
            name={t('serviceAddress.title')}
            rows={gateways}
            columns={gatewayColumns(t)}
            rowKey={(row) => row.name}
            rowActions={(row) =>
              canChange &&
              row.state && (
                <RowButton
                  aria-label={`${t('serviceAddress.edit')}: ${t('serviceAddress.gateway.title', { name: row.name })}`}
                  onClick={() => setDialog(row)}
                >
                  {t('serviceAddress.edit')}
                </RowButton>
              )
            }
          />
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

const gatewayColumns = (t: TFunction): Column<GatewayRow>[] => [
  {
    label: t('list.name'),
    value: ({ name, isThis }) => (isThis ? t('cluster.here', { name }) : name),
    fit: 'nowrap',
  },
  { label: t('list.state'), value: (row) => describeState(row, t) },
  {
    label: t('list.address'),
    value: (row) => (holdsAddress(row) ? t('serviceAddress.holds') : null),
    render: (row) =>
      holdsAddress(row) && (
        <StatusBadge tone={isHealthy(row) ? 'good' : 'warn'}>{t('serviceAddress.holds')}</StatusBadge>
      ),
  },
  { label: t('list.details'), value: (row) => formatDetails(row, t) },
];

function describeState({ state }: GatewayRow, t: TFunction): string {
  if (state === null) return t('serviceAddress.state.silent');
  if (state.addresses.length === 0) return t('serviceAddress.state.unset');
  if (state.problem)
    return t(`serviceAddress.problem.${state.problem.code}`, { detail: state.problem.detail });
  return t(`serviceAddress.state.${state.isManaged ? (state.standing ?? 'off') : 'unmanaged'}`);
}

const holdsAddress = ({ state }: GatewayRow): boolean => state !== null && state.held.length > 0;

const isHealthy = ({ state }: GatewayRow): boolean =>
  state !== null &&
  !state.problem &&
  state.withoutSmtp.length === 0 &&
  (state.standing ?? 'ready') === 'ready';

function formatDetails({ state }: GatewayRow, t: TFunction): string {
  const details = state?.interface
    ? [t('serviceAddress.facts', { device: state.interface, priority: state.priority })]
    : [];
  const limits = state?.unreachable.map((listener) => t('serviceAddress.answersOnly', { ...listener })) ?? [];
  return [...details, ...limits].join(' · ');
}
