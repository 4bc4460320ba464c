/** Everything that awaits a trust decision: newly received keys, which open next to the one in use, and unknown CAs. */

import { Group, SimpleGrid, Stack, Text } from '@mantine/core';
import { IconCircleCheck } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { CertificateRow, Conflict } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddressLink } from '#ui/components/address-link.tsx';
import { DangerButton, RowButton } from '#ui/components/buttons.tsx';
import { dateColumn } from '#ui/components/columns.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { ButtonLink, certificateLink, TextLink } from '#ui/components/links.tsx';
import { PagedTable } from '#ui/components/lists.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { BodyText, Caption, LongText } from '#ui/components/text.tsx';
import { formatFingerprint, formatValidity, shortName } from '../certificate-text.ts';
import { type Decision, DecisionDialog } from '../decision-dialog.tsx';
import { BulkTrustButton } from '../trust-button.tsx';
import { OtherPendingNotices } from '../trust-notices.tsx';
import { UndecidedCard } from '../trusted/undecided-card.tsx';
import { useMayChange } from '../use-may-change.ts';

interface PendingDecision {
  readonly conflict: Conflict;
  readonly decision: Decision;
}

export function ConflictsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [deciding, setDeciding] = useState<PendingDecision | null>(null);
  const [open, setOpen] = useState<Conflict | null>(null);
  const canDecide = useMayChange()('partner');
  const buttons = (conflict: Conflict) => {
    const decide = (decision: Decision): void => {
      setOpen(null);
      setDeciding({ conflict, decision });
    };
    return (
      <>
        <RowButton onClick={() => decide('trusted')}>{t('conflicts.use')}</RowButton>
        <DangerButton onClick={() => decide('distrusted')}>{t('conflicts.refuse')}</DangerButton>
      </>
    );
  };
  return (
    <>
      <PageHeader
        title={t('conflicts.title')}
        lead={t('conflicts.lead')}
        actions={
          can('certificates.firstUse') && (
            <ButtonLink variant="default" to="/certificates/first-use">
              {t('firstUse.title')}
            </ButtonLink>
          )
        }
      />
      <Stack gap="md">
        <OtherPendingNotices />
        <PagedTable<Conflict>
          title={t('conflicts.list')}
          name={t('conflicts.list')}
          placeholder={t('conflicts.placeholder')}
          pageQuery={(request) => trpc.certificates.conflicts.queryOptions(request)}
          columns={[
            {
              label: t('list.address'),
              value: (row: Conflict) => row.address,
              order: 'address',
              fit: 'truncate',
            },
            {
              label: t('certificate.technology'),
              value: ({ came }) => t(`certificateType.${came.technology}`),
              fit: 'nowrap',
            },
            {
              label: t('certificate.origin'),
              value: ({ came }) => originOf(came, t),
              fit: 'truncate',
              width: '15%',
            },
            dateColumn(t('certificate.until'), ({ came }) => came.notAfterMs),
            {
              label: t('conflicts.inUse'),
              value: (row) => row.inUse?.fingerprint ?? null,
              hidden: true,
            },
            {
              label: t('conflicts.came'),
              value: (row) => row.came.fingerprint,
              render: ({ came }) => fingerprintStart(came),
              fit: 'nowrap',
            },
          ]}
          rowKey={keyOf}
          onOpen={setOpen}
          openKey={open ? keyOf(open) : undefined}
          {...(canDecide && { rowActions: buttons })}
          bulkActions={
            canDecide &&
            ((rows, clear) =>
              (['trusted', 'distrusted'] as const).map((trust) => (
                <BulkTrustButton
                  key={trust}
                  trust={trust}
                  items={[
                    ...new Map(rows.map(({ address, came: { id } }) => [id, { id, name: address }])).values(),
                  ]}
                  procedure={api.certificates.setTrust}
                  onDone={clear}
                />
              )))
          }
          empty={<EmptyList icon={IconCircleCheck} topic="conflicts.none" />}
        />
        {can('authorities.undecided') && <UndecidedCard />}
      </Stack>
      {open && (
        <SidePanel title={open.address} onClose={() => setOpen(null)}>
          <AddressLink address={open.address} />
          <SimpleGrid cols={{ base: 1, sm: 2 }}>
            <ComparedKey title={t('conflicts.inUse')} row={open.inUse} />
            <ComparedKey title={t('conflicts.came')} row={open.came} />
          </SimpleGrid>
          {canDecide && <Group gap="xs">{buttons(open)}</Group>}
        </SidePanel>
      )}
      {deciding && (
        <DecisionDialog
          certificate={deciding.conflict.came}
          decision={deciding.decision}
          onClose={() => setDeciding(null)}
        />
      )}
    </>
  );
}

const keyOf = ({ address, came }: Conflict): string => `${address} ${came.id}`;
const fingerprintStart = (row: CertificateRow) => (
  <code>{formatFingerprint(row.fingerprint.slice(0, 8))}…</code>
);
const originOf = (row: CertificateRow, t: TFunction): string =>
  t(`origin.${row.isAutocrypt ? 'autocrypt' : row.origin}`);

/** One side of the comparison: the key's distinguishing details, and its fingerprint for verification by telephone. */
function ComparedKey({ title, row }: { title: string; row: CertificateRow | null }) {
  const { t } = useTranslation();
  return (
    <div>
      <Caption>{title}</Caption>
      {row === null ? (
        <BodyText>{t('conflicts.nothing')}</BodyText>
      ) : (
        <>
          <TextLink size="sm" className="sg-long" {...certificateLink(row.id)}>
            {shortName(row.name)}
          </TextLink>
          <LongText>
            {[t(`technology.${row.technology}`), row.algorithm, shortName(row.issuer)]
              .filter((text) => text !== '')
              .join(' · ')}
          </LongText>
          <BodyText>{formatValidity(row.notBeforeMs, row.notAfterMs, t)}</BodyText>
          <BodyText>
            {t('certificate.origin')}: {originOf(row, t)}
          </BodyText>
          <Text size="xs" className="sg-long">
            <code>{formatFingerprint(row.fingerprint)}</code>
          </Text>
        </>
      )}
    </div>
  );
}
