/** Lists pairs (one sender and one recipient, who share a PDF password), with each password's state and actions. */

import { IconBell, IconEye, IconFileText, IconLockOpen, IconRefresh } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { AUDIT_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { PdfPairRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddressLink } from '#ui/components/address-link.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate, formatDateTime } from '#ui/components/format.tsx';
import { EmptyList } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { PagedTable } from '#ui/components/lists.tsx';
import { RowMenu } from '#ui/components/row-menu.tsx';
import { Caption, Hint, StatusBadge, type Tone } from '#ui/components/text.tsx';
import { PdfFigures } from './pdf-figures.tsx';
import { RevealPasswordDialog } from './reveal-password-dialog.tsx';

type PairAction = 'show' | 'resend' | 'reset' | 'unlock';

const TONES: Readonly<Record<PdfPairRow['state'], Tone>> = {
  'in-force': 'good',
  invited: 'calm',
  expired: 'warn',
  none: 'none',
};

export function PairsTab() {
  const can = useCan();
  return (
    <>
      {can('pdf.statistics') && <PdfFigures />}
      <PairsTable />
    </>
  );
}

/** With `address`, as on a user's page, lists only the pairs with that sender or recipient. */
export function PairsTable({ address }: { address?: string }) {
  const { t } = useTranslation();
  const [selection, setSelection] = useState<{ row: PdfPairRow; action: PairAction } | null>(null);
  return (
    <>
      <PagedTable
        title={address && t('pdf.passwords')}
        name={t('pdf.passwords')}
        placeholder={t('pdf.placeholder')}
        compact={address !== undefined}
        pageQuery={(request) => trpc.pdf.pairs.queryOptions({ ...request, address })}
        columns={pairColumns(t)}
        rowKey={(row) => `${row.sender} ${row.recipient}`}
        rowActions={(row) => <PairMenu row={row} onAction={(action) => setSelection({ row, action })} />}
        empty={
          address ? (
            <Hint px="md" pb="md">
              {t('pdf.noneOfUser')}
            </Hint>
          ) : (
            <EmptyList icon={IconFileText} topic="pdf.none" />
          )
        }
      />
      <ActionDialog selection={selection} onClose={() => setSelection(null)} />
      <RevealPasswordDialog
        row={selection?.action === 'show' ? selection.row : null}
        onClose={() => setSelection(null)}
      />
    </>
  );
}

interface ActionDialogProps {
  readonly selection: { readonly row: PdfPairRow; readonly action: PairAction } | null;
  onClose(): void;
}

function ActionDialog({ selection, onClose }: ActionDialogProps) {
  const { t } = useTranslation();
  const action = selection?.action ?? 'reset';
  const { sender = '', recipient = '' } = selection?.row ?? {};
  const perform = async (reason: string): Promise<void> => {
    const request = { sender, recipient, reason };
    if (action === 'reset') await api.pdf.reset.mutate(request);
    else if (action === 'resend') await api.pdf.resendNotice.mutate(request);
    else await api.pdf.unlock.mutate(request);
  };
  return (
    <ReasonDialog
      opened={selection !== null && action !== 'show'}
      title={t(`pdf.action.${action}`)}
      explanation={t(`pdf.explain.${action}`, { sender, recipient })}
      dangerous={action === 'reset'}
      needsReason={action !== 'resend'}
      onClose={onClose}
      onConfirm={perform}
      success={t(`pdf.done.${action}`, { recipient })}
      invalidates={[trpc.pdf, ...AUDIT_QUERIES]}
    />
  );
}

function pairColumns(t: TFunction): Column<PdfPairRow>[] {
  const stateLabel = (row: PdfPairRow): string =>
    t(`pdf.state.${row.lockedUntilMs === null ? row.state : 'locked'}`);
  const senderLabel = ({ sender }: PdfPairRow): string =>
    sender.startsWith('*') ? t('pdf.allSenders') : sender;
  return [
    {
      label: t('list.recipient'),
      value: (row) => row.recipient,
      render: (row) => <AddressLink address={row.recipient} />,
      order: 'recipient',
    },
    {
      label: t('list.sender'),
      value: senderLabel,
      render: (row) => <AddressLink address={row.sender}>{senderLabel(row)}</AddressLink>,
      order: 'sender',
    },
    {
      label: t('list.state'),
      value: stateLabel,
      render: (row) => (
        <>
          <StatusBadge tone={row.lockedUntilMs === null ? TONES[row.state] : 'bad'}>
            {stateLabel(row)}
          </StatusBadge>
          {row.lockedUntilMs !== null && (
            <Caption>{t('pdf.lockedUntil', { time: formatDateTime(row.lockedUntilMs) })}</Caption>
          )}
          {row.invitedUntilMs !== null && (
            <Caption>{t('pdf.invitedUntil', { day: formatDate(row.invitedUntilMs) })}</Caption>
          )}
        </>
      ),
      order: 'state',
    },
    { label: t('pdf.source'), value: ({ origin }) => origin && t(`pdf.origin.${origin}`), order: 'origin' },
    { label: t('list.since'), value: (row) => row.sinceMs, isTime: true, order: 'sinceMs' },
    { label: t('person.key.expires'), value: (row) => row.expiresAtMs, isTime: true, order: 'expiresAtMs' },
  ];
}

function PairMenu({ row, onAction }: { row: PdfPairRow; onAction(action: PairAction): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const canResend = row.state === 'in-force' && row.sender !== '*' && row.origin !== 'chosen';
  const items = [
    { action: 'show', icon: IconEye, visible: can('pdf.show') && row.passwords > 0 },
    { action: 'resend', icon: IconBell, visible: can('pdf.resendNotice') && canResend },
    { action: 'reset', icon: IconRefresh, visible: can('pdf.reset') && row.passwords > 0, dangerous: true },
    { action: 'unlock', icon: IconLockOpen, visible: can('pdf.unlock') && row.lockedUntilMs !== null },
  ] as const;
  if (items.every(({ visible }) => !visible)) return null;
  return (
    <RowMenu
      label={t('pdf.actionsFor', { recipient: row.recipient })}
      items={items}
      getLabel={(action) => t(`pdf.action.${action}`)}
      onAction={onAction}
    />
  );
}
