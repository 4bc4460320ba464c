/** Each gateway's readiness for the service address, and whether it holds it. */

import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { ServiceAddressStatus } from '#ui/api/types.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { StatusBadge } from '#ui/components/text.tsx';

/** In a gateway's `state`, `held` lists the addresses that it holds, and `standing` is its readiness. */
export type GatewayRow = ServiceAddressStatus['gateways'][number];

interface GatewayTableProps {
  readonly gateways: readonly GatewayRow[];
  /** Null if the operator may not change the address. */
  readonly onEdit: ((row: GatewayRow) => void) | null;
}

export function GatewayTable({ gateways, onEdit }: GatewayTableProps) {
  const { t } = useTranslation();
  return (
    <DataTable<GatewayRow>
      bare
      name={t('serviceAddress.title')}
      rows={gateways}
      columns={gatewayColumns(t)}
      rowKey={(row) => row.name}
      rowActions={(row) =>
        onEdit &&
        row.state && (
          <RowButton
            aria-label={`${t('serviceAddress.edit')}: ${t('serviceAddress.gateway.title', { name: row.name })}`}
            onClick={() => onEdit(row)}
          >
            {t('serviceAddress.edit')}
          </RowButton>
        )
      }
    />
  );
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
