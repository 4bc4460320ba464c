/** Accounts of partners: in which state each is, and what an operator can do for its owner. */
import { NativeSelect } from '@mantine/core';
import { IconMailbox } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { WebmailAccountRow } from '../../api/types.ts';
import { EmptyState } from '../../components/empty-state.tsx';
import { PagedList } from '../../components/searched-list.tsx';
import { type AccountAction, AccountItem } from './account-row.tsx';
import { ChangeDialog } from './change-dialog.tsx';
import { HistoryDialog } from './history-dialog.tsx';
import { PasswordDialog } from './password-dialog.tsx';
import { WEBMAIL_KEY } from './use-webmail.ts';
import { WebmailFigures } from './webmail-figures.tsx';

const STATES = ['told', 'invited', 'chosen', 'closed'] as const;

export function AccountsTab() {
  const { t } = useTranslation();
  const [state, setState] = useState('');
  const [chosen, setChosen] = useState<{ row: WebmailAccountRow; action: AccountAction } | null>(null);
  const addressFor = (action: AccountAction): string | null =>
    chosen?.action === action ? chosen.row.address : null;
  const close = (): void => setChosen(null);
  const wanted = STATES.find((one) => one === state) ?? null;
  return (
    <>
      <WebmailFigures />
      <NativeSelect
        label={t('webmail.stateLabel')}
        value={state}
        onChange={(event) => setState(event.currentTarget.value)}
        data={[
          { value: '', label: t('webmail.everyState') },
          ...STATES.map((one) => ({ value: one, label: t(`webmail.state.${one}`) })),
        ]}
      />
      <PagedList
        key={state}
        title={t('webmail.accounts')}
        placeholder={t('webmail.placeholder')}
        queryKey={[...WEBMAIL_KEY, 'accounts', state]}
        fetchPage={(request) => api.webmail.accounts.query({ ...request, state: wanted })}
        columns={[
          { label: t('list.address'), value: (row) => row.address, order: 'address' },
          { label: t('list.state'), value: (row) => t(`webmail.state.${row.state}`), order: 'state' },
        ]}
        line={(row) => (
          <AccountItem key={row.address} row={row} onAction={(action) => setChosen({ row, action })} />
        )}
        empty={
          <EmptyState icon={<IconMailbox />} title={t('webmail.none.title')}>
            {t(state === '' ? 'webmail.none.text' : 'webmail.none.inState')}
          </EmptyState>
        }
      />
      <PasswordDialog action="reset" address={addressFor('reset')} onClose={close} />
      <PasswordDialog action="reopen" address={addressFor('reopen')} onClose={close} />
      <ChangeDialog action="close" address={addressFor('close')} onClose={close} />
      <ChangeDialog action="secondStep" address={addressFor('secondStep')} onClose={close} />
      <HistoryDialog address={addressFor('history')} onClose={close} />
    </>
  );
}
