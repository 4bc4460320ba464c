/** One account: whose it is, its state in words, and a menu of what can be done. */
import { Group, Menu } from '@mantine/core';
import {
  IconDeviceMobileOff,
  IconHistory,
  IconLock,
  IconLockOpen,
  IconMail,
  IconRefresh,
} from '@tabler/icons-react';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import type { WebmailAccountRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { StatusBadge, type Tone } from '../../components/mark.tsx';
import { RowMenu } from '../../components/row-menu.tsx';
import { Caption, RowTitle } from '../../components/text.tsx';
import { formatDate } from '../../components/time.tsx';

export type AccountAction = 'reset' | 'secondStep' | 'reopen' | 'close' | 'history';

const TONES: Readonly<Record<WebmailAccountRow['state'], Tone>> = {
  invited: 'calm',
  told: 'calm',
  chosen: 'good',
  closed: 'none',
};

export function AccountItem({
  row,
  onAction,
}: {
  row: WebmailAccountRow;
  onAction(action: AccountAction): void;
}) {
  const { t } = useTranslation();
  const details = [
    t('webmail.opened', { day: formatDate(row.openedAtMs) }),
    row.state === 'told' && t('webmail.passwordMade', { day: formatDate(row.passwordAtMs) }),
    row.state === 'chosen' && t('webmail.passwordChosen', { day: formatDate(row.passwordAtMs) }),
    row.invitedUntilMs !== null && t('webmail.invitedUntil', { day: formatDate(row.invitedUntilMs) }),
    row.closed && t(`webmail.closedBy.${row.closed.by}`, { day: formatDate(row.closed.atMs) }),
  ].filter(Boolean);
  return (
    <Group className="sg-row" justify="space-between" wrap="nowrap" gap="sm">
      <div style={{ minWidth: 0 }}>
        <RowTitle long>{row.address}</RowTitle>
        <Caption long>{details.join(' · ')}</Caption>
      </div>
      <Group gap="xs" wrap="nowrap">
        <StatusBadge tone={TONES[row.state]} wraps>
          {t(`webmail.state.${row.state}`)}
        </StatusBadge>
        <AccountMenu row={row} onAction={onAction} />
      </Group>
    </Group>
  );
}

function AccountMenu({ row, onAction }: { row: WebmailAccountRow; onAction(action: AccountAction): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const isOpen = row.state !== 'closed';
  const items = [
    { action: 'reset', icon: IconRefresh, shown: can('webmail.resetPassword') && isOpen },
    {
      action: 'secondStep',
      icon: IconDeviceMobileOff,
      shown: can('webmail.removeSecondStep') && (row.state === 'chosen' || row.state === 'told'),
    },
    { action: 'reopen', icon: IconLockOpen, shown: can('webmail.reopen') && !isOpen },
    { action: 'history', icon: IconHistory, shown: can('webmail.history') },
    { action: 'close', icon: IconLock, shown: can('webmail.close') && isOpen },
  ] as const;
  return (
    <RowMenu
      label={t('webmail.actionsFor', { address: row.address })}
      items={items}
      labelOf={(action) => t(`webmail.action.${action}`)}
      onAction={onAction}
    >
      {can('mails.list') && (
        <Menu.Item
          leftSection={<IconMail size={16} aria-hidden />}
          renderRoot={(props) => (
            <Link to="/mails" search={{ to: row.address, left: 'webmail' }} {...props} />
          )}
        >
          {t('webmail.mails')}
        </Menu.Item>
      )}
    </RowMenu>
  );
}
