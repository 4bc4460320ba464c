/** The API tokens, with the creator, scope and expiry of each. */

import { Anchor, Button, Group } from '@mantine/core';
import { IconApi } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { browserKeyHeader } from '#ui/api/browser-key.ts';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { TokenRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { runForEach } from '#ui/components/bulk-action.ts';
import { DangerButton } from '#ui/components/buttons.tsx';
import { dateColumn, ExpiryBadge, expiresSoon } from '#ui/components/columns.tsx';
import { saveBlob } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { EmptyState, PageHeader } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { StatusBadge } from '#ui/components/text.tsx';
import { toastError } from '#ui/components/toast.tsx';
import { CreateTokenDialog } from './create-token-dialog.tsx';

const creatorName = ({ maker: creator }: TokenRow): string => creator.replace('operator/', '');

export function TokensPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [creating, setCreating] = useState(false);
  const [revoking, setRevoking] = useState<readonly TokenRow[]>([]);
  const canRevoke = can('tokens.revoke');
  const isRevocable = ({ state }: TokenRow): boolean => state !== 'expired' && state !== 'revoked';
  const query = useQuery(trpc.tokens.list.queryOptions());
  const actions = (
    <Group>
      <Anchor component="button" size="sm" onClick={() => downloadOpenApi().catch(toastError)}>
        {t('tokens.describe')}
      </Anchor>
      {can('tokens.make') && <Button onClick={() => setCreating(true)}>{t('tokens.make')}</Button>}
    </Group>
  );
  const empty = (
    <EmptyState icon={<IconApi />} title={t('tokens.none')}>
      {t('tokens.noneText')}
    </EmptyState>
  );
  return (
    <>
      <PageHeader title={t('tokens.title')} lead={t('tokens.lead')} actions={actions} />
      <QueryResult query={query}>
        {(rows) => (
          <DataTable
            name={t('tokens.title')}
            rows={rows}
            columns={tokenColumns(rows, t)}
            empty={empty}
            rowKey={(row) => row.id}
            rowButtons={(row) => [
              {
                label: t('tokens.revoke'),
                ariaLabel: `${t('tokens.revoke')}: ${row.id}`,
                shown: canRevoke && isRevocable(row),
                dangerous: true,
                onClick: () => setRevoking([row]),
              },
            ]}
            isSelectable={isRevocable}
            bulkActions={
              canRevoke &&
              ((selected) => (
                <DangerButton onClick={() => setRevoking(selected)}>{t('tokens.revoke')}</DangerButton>
              ))
            }
          />
        )}
      </QueryResult>
      {creating && <CreateTokenDialog onClose={() => setCreating(false)} />}
      <RevokeDialog tokens={revoking} onClose={() => setRevoking([])} />
    </>
  );
}

/** Closed while `tokens` is empty. */
function RevokeDialog({ tokens, onClose }: { tokens: readonly TokenRow[]; onClose(): void }) {
  const { t } = useTranslation();
  const getId = ({ id }: TokenRow): string => id;
  return (
    <ReasonDialog
      opened={tokens.length > 0}
      title={t('tokens.revoke')}
      explanation={t('tokens.revokeText', { id: tokens.map(getId).join(', '), count: tokens.length })}
      dangerous
      onClose={onClose}
      onConfirm={(reason) => runForEach(tokens, getId, ({ id }) => api.tokens.revoke.mutate({ id, reason }))}
      invalidates={[trpc.tokens.list]}
    />
  );
}

const tokenColumns = (rows: readonly TokenRow[], t: TFunction): Column<TokenRow>[] => [
  { label: t('tokens.name'), value: (row) => row.id },
  { label: t('tokens.maker'), value: creatorName, filter: true },
  { label: t('tokens.scope'), value: (row) => row.scope.join(' ') },
  {
    label: t('tokens.organisation'),
    value: (row) => row.organisation,
    hidden: rows.every((row) => row.organisation === null),
  },
  dateColumn(t('tokens.until'), (row) => row.untilMs),
  {
    label: t('tokens.stateName'),
    value: (row) => t(`tokens.state.${row.state}`),
    filter: true,
    render: (row) => <TokenState row={row} />,
  },
];

function TokenState({ row: { state, untilMs } }: { row: TokenRow }) {
  const { t } = useTranslation();
  if (state === 'valid' && expiresSoon(untilMs)) return <ExpiryBadge atMs={untilMs} />;
  const inactiveTone = state === 'suspended' ? 'warn' : 'none';
  const tone = state === 'valid' ? 'good' : inactiveTone;
  return <StatusBadge tone={tone}>{t(`tokens.state.${state}`)}</StatusBadge>;
}

/** Uses `fetch`, because a plain link would send the session cookie without the browser key header. */
async function downloadOpenApi(): Promise<void> {
  const response = await fetch('/api/v1/openapi.json', { headers: browserKeyHeader() });
  if (!response.ok) throw new Error(`${response.status} ${response.statusText}`);
  saveBlob('sealgate-openapi.json', await response.blob());
}
