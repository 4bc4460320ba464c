/** Pending trust decisions: newly received keys, shown beside the key in use, and unknown CAs. */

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
import type { Column } from '#ui/components/list-view.ts';
import { PagedTable } from '#ui/components/lists.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { BodyText, Caption, LongText } from '#ui/components/text.tsx';
import { formatFingerprint, formatValidity, shortName } from '../certificate-text.ts';
import { type Decision, DecisionDialog } from '../decision-dialog.tsx';
import { BulkTrustButton } from '../trust-button.tsx';
import { OtherPendingNotices } from '../trust-notices.tsx';
import { PendingCasCard } from '../trusted/pending-cas-card.tsx';
import { useCanChangeCertificate } from '../use-can-change-certificate.ts';

const FINGERPRINT_DIGITS_SHOWN = 8;

// A `Conflict` pairs the key in use (`inUse`) with the newly received one (`came`).
interface PendingDecision {
  readonly conflict: Conflict;
  readonly decision: Decision;
}

export function ConflictsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [pendingDecision, setPendingDecision] = useState<PendingDecision | null>(null);
  const [openConflict, setOpenConflict] = useState<Conflict | null>(null);
  const canDecide = useCanChangeCertificate()('partner');
  const renderButtons = (conflict: Conflict) => {
    const decide = (decision: Decision): void => {
      setOpenConflict(null);
      setPendingDecision({ conflict, decision });
    };
    return (
      <>
        <RowButton onClick={() => decide('trusted')}>{t('conflicts.use')}</RowButton>
        <DangerButton onClick={() => decide('distrusted')}>{t('conflicts.refuse')}</DangerButton>
      </>
    );
  };
  const bulkActions = (rows: readonly Conflict[], clear: () => void) =>
    (['trusted', 'distrusted'] as const).map((trust) => (
      <BulkTrustButton
        key={trust}
        trust={trust}
        items={distinctReceivedKeys(rows)}
        procedure={api.certificates.setTrust}
        onDone={clear}
      />
    ));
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
          columns={conflictColumns(t)}
          rowKey={conflictKey}
          onOpen={setOpenConflict}
          openKey={openConflict ? conflictKey(openConflict) : undefined}
          rowActions={canDecide ? renderButtons : undefined}
          bulkActions={canDecide && bulkActions}
          empty={<EmptyList icon={IconCircleCheck} topic="conflicts.none" />}
        />
        {can('authorities.undecided') && <PendingCasCard />}
      </Stack>
      {openConflict && (
        <SidePanel title={openConflict.address} onClose={() => setOpenConflict(null)}>
          <AddressLink address={openConflict.address} />
          <SimpleGrid cols={{ base: 1, sm: 2 }}>
            <ComparedKey title={t('conflicts.inUse')} row={openConflict.inUse} />
            <ComparedKey title={t('conflicts.came')} row={openConflict.came} />
          </SimpleGrid>
          {canDecide && <Group gap="xs">{renderButtons(openConflict)}</Group>}
        </SidePanel>
      )}
      {pendingDecision && (
        <DecisionDialog
          certificate={pendingDecision.conflict.came}
          decision={pendingDecision.decision}
          onClose={() => setPendingDecision(null)}
        />
      )}
    </>
  );
}

const conflictKey = ({ address, came: received }: Conflict): string => `${address} ${received.id}`;
/** One key can be in conflict for several addresses. */
const distinctReceivedKeys = (conflicts: readonly Conflict[]) => [
  ...new Map(conflicts.map(({ address, came: { id } }) => [id, { id, name: address }])).values(),
];
const renderShortFingerprint = (row: CertificateRow) => (
  <code>{formatFingerprint(row.fingerprint.slice(0, FINGERPRINT_DIGITS_SHOWN))}…</code>
);
const originLabel = (row: CertificateRow, t: TFunction): string =>
  t(`origin.${row.isAutocrypt ? 'autocrypt' : row.origin}`);

const conflictColumns = (t: TFunction): Column<Conflict>[] => [
  {
    label: t('list.address'),
    value: (row) => row.address,
    order: 'address',
    fit: 'truncate',
  },
  {
    label: t('certificate.technology'),
    value: ({ came: received }) => t(`certificateType.${received.technology}`),
    fit: 'nowrap',
  },
  {
    label: t('certificate.origin'),
    value: ({ came: received }) => originLabel(received, t),
    fit: 'truncate',
    width: '15%',
  },
  dateColumn(t('certificate.until'), ({ came: received }) => received.notAfterMs),
  {
    label: t('conflicts.inUse'),
    value: (row) => row.inUse?.fingerprint ?? null,
    hidden: true,
  },
  {
    label: t('conflicts.came'),
    value: (row) => row.came.fingerprint,
    render: ({ came: received }) => renderShortFingerprint(received),
    fit: 'nowrap',
  },
];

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
            {t('certificate.origin')}: {originLabel(row, t)}
          </BodyText>
          <Text size="xs" className="sg-long">
            <code>{formatFingerprint(row.fingerprint)}</code>
          </Text>
        </>
      )}
    </div>
  );
}
