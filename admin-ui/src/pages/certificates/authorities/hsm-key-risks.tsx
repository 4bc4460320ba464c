/** Lists the HSM keys with the gateways that have them, those at risk first. */

import { Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { HsmKeys } from '#ui/api/types.ts';
import { badgeColumn } from '#ui/components/columns.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { Hint, type Tone } from '#ui/components/text.tsx';
import { AlertList } from '../../system/alerts/alert-text.tsx';
import { AcceptButton } from './hsm-accept-dialog.tsx';

type HsmKey = HsmKeys['keys'][number];

/** The order of these keys is also the sort order of the table. */
const TONES: Readonly<Record<HsmKey['availability'], Tone>> = {
  lost: 'bad',
  single: 'warn',
  pending: 'calm',
  'loss-accepted': 'calm',
  accepted: 'calm',
  available: 'good',
  unused: 'none',
};

const rank = ({ availability }: HsmKey): number => Object.keys(TONES).indexOf(availability);

export function HsmKeyRisks({ hsm: { keys, accepted } }: { hsm: HsmKeys }) {
  const { t } = useTranslation();
  const alerts = useQuery(trpc.status.overview.queryOptions()).data?.alarms ?? [];
  const copies = keys.filter(({ sealedCopy }) => sealedCopy).length;
  const unwrappable = keys.filter(({ wrappable }) => !wrappable).length;
  // The server raises no alert for these keys if there is only one gateway, or if the gateways share a token.
  const onOneToken = keys.filter(
    ({ availability, tokens, usage }) =>
      availability === 'available' && tokens === 1 && /encrypt|both/.test(usage),
  );
  const kinds = accepted.kinds.map((kind) => t(`residentKeys.${kind}`)).join(', ');
  return (
    <Stack gap="sm" mt="sm">
      <Hint>{t('residentKeys.there', { count: keys.length })}</Hint>
      {copies > 0 && <Hint>{t('residentKeys.copies', { number: copies })}</Hint>}
      {unwrappable > 0 && <Hint>{t('residentKeys.unwrappable', { number: unwrappable })}</Hint>}
      {kinds !== '' && <Hint>{t('residentKeys.acceptedKinds', { kinds })}</Hint>}
      {onOneToken.length > 0 && (
        <Notice tone="calm">{t('residentKeys.alone', { count: onOneToken.length })}</Notice>
      )}
      <AlertList
        alerts={alerts.filter(({ code }) => code.startsWith('hsm-key-'))}
        currentPage="/certificates/authorities"
      />
      {keys.length > 0 && (
        <DataTable
          bare
          name={t('residentKeys.list')}
          rows={keys.toSorted((a, b) => rank(a) - rank(b))}
          columns={keyColumns(t)}
          rowKey={({ keyId }) => keyId}
        />
      )}
      <AcceptButton keys={keys} />
    </Stack>
  );
}

const keyColumns = (t: TFunction): Column<HsmKey>[] => [
  { label: t('residentKeys.column.owner'), value: (row) => row.owner },
  badgeColumn(
    t('list.state'),
    (row) => t(`residentKeys.availability.${row.availability}`),
    (row) => TONES[row.availability],
  ),
  { label: t('residentKeys.column.kind'), value: (row) => t(`residentKeys.${row.kind}`), filter: true },
  { label: t('residentKeys.column.gateways'), value: (row) => row.gateways.join(', '), filter: true },
  {
    label: t('residentKeys.column.wrappable'),
    value: (row) => t(row.wrappable ? 'residentKeys.yes' : 'residentKeys.no'),
    filter: true,
  },
  { label: t('residentKeys.column.id'), value: (row) => row.keyId },
];
