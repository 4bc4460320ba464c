/** CAs seen in signed mail that are awaiting a trust decision. */

import { DataList, Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { UndecidedAuthority } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddressLink } from '#ui/components/address-link.tsx';
import { Time } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { Fact, Hint } from '#ui/components/text.tsx';
import { shortName } from '../certificate-text.ts';
import { BulkTrustButton, Fingerprint, TrustButton } from '../trust-button.tsx';

const DECISIONS = ['trusted', 'distrusted'] as const;

export function UndecidedCard() {
  const { t } = useTranslation();
  const canDecide = useCan()('authorities.decide');
  const [openId, setOpenId] = useState<string>();
  const { data, error } = useQuery(trpc.authorities.undecided.queryOptions());
  if (!data?.length) return <LoadFailure title={t('undecided.title')} error={error} />;
  const open = data.find(({ id }) => id === openId);
  const procedure = api.authorities.decide;
  const buttons = ({ id, name }: UndecidedAuthority) =>
    canDecide &&
    DECISIONS.map((trust) => <TrustButton key={trust} {...{ id, name, trust, procedure }} isPending />);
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
        rowActions={buttons}
        bulkActions={
          canDecide &&
          ((items, onDone) =>
            DECISIONS.map((trust) => (
              <BulkTrustButton key={trust} {...{ items, trust, procedure, onDone }} />
            )))
        }
      />
      {open && (
        <SidePanel title={shortName(open.name)} onClose={() => setOpenId(undefined)}>
          <Details row={open} />
          <Group gap="xs">{buttons(open)}</Group>
        </SidePanel>
      )}
    </Surface>
  );
}

function Details({ row }: { row: UndecidedAuthority }) {
  const { t } = useTranslation();
  return (
    <DataList labelWidth={140}>
      <Fact label={t('certificate.subject')}>{row.name}</Fact>
      <Fact label={t('certificate.issuer')}>
        {row.issuer === row.name ? t('authorities.root') : row.issuer}
      </Fact>
      <Fact label={t('certificate.from')}>
        <Time atMs={row.notBeforeMs} dateOnly />
      </Fact>
      <Fact label={t('certificate.until')}>
        <Time atMs={row.notAfterMs} dateOnly />
      </Fact>
      <Fact label={t('certificate.fingerprint')}>
        <Fingerprint id={row.id} />
      </Fact>
      <Fact label={t('undecided.firstSeen')}>
        <Time atMs={row.firstAtMs} />
      </Fact>
      <Fact label={t('undecided.usedBy')}>
        {row.addresses.map((address) => (
          <div key={address}>
            <AddressLink address={address} />
          </div>
        ))}
      </Fact>
    </DataList>
  );
}
