/** CAs seen in signed mail that are awaiting a trust decision. */

import { DataList, Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { PendingCa } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddressLink } from '#ui/components/address-link.tsx';
import { Time } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { DataListEntry, Hint } from '#ui/components/text.tsx';
import { shortName } from '../certificate-text.ts';
import { BulkTrustButton, Fingerprint, TrustButton } from '../trust-button.tsx';

const DECISIONS = ['trusted', 'distrusted'] as const;

export function PendingCasCard() {
  const { t } = useTranslation();
  const canDecide = useCan()('authorities.decide');
  const [openId, setOpenId] = useState<string>();
  const { data, error } = useQuery(trpc.authorities.undecided.queryOptions());
  if (!data?.length) return <LoadFailure title={t('undecided.title')} error={error} />;
  const openRow = data.find(({ id }) => id === openId);
  const procedure = api.authorities.decide;
  const renderButtons = ({ id, name }: PendingCa) =>
    canDecide &&
    DECISIONS.map((trust) => (
      <TrustButton key={trust} id={id} name={name} trust={trust} procedure={procedure} isPending />
    ));
  return (
    <Surface title={t('undecided.title')} flush>
      <Hint px="md" pb="sm">
        {t('undecided.text')}
      </Hint>
      <DataTable
        bare
        name={t('undecided.title')}
        rows={data}
        columns={[
          { label: t('list.name'), value: (row) => shortName(row.name) },
          { label: t('undecided.usedBy'), value: (row) => row.addresses.join(', '), fit: 'truncate' },
          { label: t('undecided.messages'), value: (row) => row.mails, fit: 'number' },
          { label: t('undecided.lastSeen'), value: (row) => row.lastAtMs, isTime: true },
          { label: t('list.id'), value: (row) => row.id, hidden: true },
        ]}
        rowKey={(row) => row.id}
        onOpen={(row) => setOpenId(row.id)}
        openKey={openId}
        rowActions={renderButtons}
        bulkActions={
          canDecide &&
          ((items, onDone) =>
            DECISIONS.map((trust) => (
              <BulkTrustButton
                key={trust}
                items={items}
                trust={trust}
                procedure={procedure}
                onDone={onDone}
              />
            )))
        }
      />
      {openRow && (
        <SidePanel title={shortName(openRow.name)} onClose={() => setOpenId(undefined)}>
          <Details row={openRow} />
          <Group gap="xs">{renderButtons(openRow)}</Group>
        </SidePanel>
      )}
    </Surface>
  );
}

function Details({ row }: { row: PendingCa }) {
  const { t } = useTranslation();
  return (
    <DataList labelWidth={140}>
      <DataListEntry label={t('certificate.subject')}>{row.name}</DataListEntry>
      <DataListEntry label={t('certificate.issuer')}>
        {row.issuer === row.name ? t('authorities.root') : row.issuer}
      </DataListEntry>
      <DataListEntry label={t('certificate.from')}>
        <Time atMs={row.notBeforeMs} dateOnly />
      </DataListEntry>
      <DataListEntry label={t('certificate.until')}>
        <Time atMs={row.notAfterMs} dateOnly />
      </DataListEntry>
      <DataListEntry label={t('certificate.fingerprint')}>
        <Fingerprint id={row.id} />
      </DataListEntry>
      <DataListEntry label={t('undecided.firstSeen')}>
        <Time atMs={row.firstAtMs} />
      </DataListEntry>
      <DataListEntry label={t('undecided.usedBy')}>
        {row.addresses.map((address) => (
          <div key={address}>
            <AddressLink address={address} />
          </div>
        ))}
      </DataListEntry>
    </DataList>
  );
}
