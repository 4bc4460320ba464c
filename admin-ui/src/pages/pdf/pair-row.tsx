/** One pair: who writes to whom, the state of the password in words, and a menu of actions. */
import { Group } from '@mantine/core';
import { IconBell, IconEye, IconLockOpen, IconRefresh } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import type { PdfPairRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { StatusBadge, type Tone } from '../../components/mark.tsx';
import { RowMenu } from '../../components/row-menu.tsx';
import { Caption, RowTitle } from '../../components/text.tsx';
import { formatDate, formatDateTime } from '../../components/time.tsx';

export type PairAction = 'show' | 'resend' | 'reset' | 'unlock';

const TONES: Readonly<Record<PdfPairRow['state'], Tone>> = {
  'in-force': 'good',
  invited: 'calm',
  expired: 'warn',
  none: 'none',
};

export function PairItem({ row, onAction }: { row: PdfPairRow; onAction(action: PairAction): void }) {
  const { t } = useTranslation();
  const details = [
    row.sinceMs === null
      ? ''
      : t('pdf.since', {
          origin: t(`pdf.origin.${row.origin}`),
          day: formatDate(row.sinceMs),
        }),
    row.expiresAtMs === null ? '' : t('pdf.expires', { day: formatDate(row.expiresAtMs) }),
    row.invitedUntilMs === null ? '' : t('pdf.invitedUntil', { day: formatDate(row.invitedUntilMs) }),
    row.lockedUntilMs === null ? '' : t('pdf.lockedUntil', { time: formatDateTime(row.lockedUntilMs) }),
  ].filter((text) => text !== '');
  return (
    <Group className="sg-row" justify="space-between" wrap="nowrap" gap="sm">
      <div style={{ minWidth: 0 }}>
        <RowTitle long>{row.recipient}</RowTitle>
        <Caption long>
          {row.sender === '*' ? t('pdf.allSenders') : t('pdf.from', { sender: row.sender })}
          {details.map((text) => ` · ${text}`)}
        </Caption>
      </div>
      <Group gap="xs" wrap="nowrap">
        <StatusBadge tone={row.lockedUntilMs === null ? TONES[row.state] : 'bad'}>
          {t(row.lockedUntilMs === null ? `pdf.state.${row.state}` : 'pdf.state.locked')}
        </StatusBadge>
        <PairMenu row={row} onAction={onAction} />
      </Group>
    </Group>
  );
}

function PairMenu({ row, onAction }: { row: PdfPairRow; onAction(action: PairAction): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const resendable = row.state === 'in-force' && row.sender !== '*' && row.origin !== 'chosen';
  const items = [
    { action: 'show', icon: IconEye, shown: can('pdf.show') && row.passwords > 0 },
    { action: 'resend', icon: IconBell, shown: can('pdf.resendNotice') && resendable },
    { action: 'reset', icon: IconRefresh, shown: can('pdf.reset') && row.passwords > 0 },
    { action: 'unlock', icon: IconLockOpen, shown: can('pdf.unlock') && row.lockedUntilMs !== null },
  ] as const;
  if (items.every(({ shown }) => !shown)) return null;
  return (
    <RowMenu
      label={t('pdf.actionsFor', { recipient: row.recipient })}
      items={items}
      labelOf={(action) => t(`pdf.action.${action}`)}
      onAction={onAction}
    />
  );
}
