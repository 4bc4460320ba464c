/** Each operator's sign-in method, with actions to remove a lost factor or link the operator to an identity provider account. */

import { TextInput } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { ALL_QUERIES } from '#ui/api/query-client.ts';
import type { SignInState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { badgeColumn } from '#ui/components/columns.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { useForm } from '#ui/components/use-form.ts';

type Account = SignInState['accounts'][number];
type ActionName = 'removeFactor' | 'bind';
type AccountChange = { action: ActionName; account: Account };

const hasFactor = (account: Account): boolean => account.appSinceMs !== null || account.passkeys.length > 0;
function getSignInMethod(account: Account) {
  if (account.subject !== null) return 'provider';
  return hasFactor(account) ? 'factor' : 'password';
}

function formatDetails(account: Account, t: TFunction): string {
  const { subject, providerCheck: check } = account;
  const details = subject === null ? [] : [subject];
  if (check) details.push(t(`sso.status.${check.status}`, { problem: check.problem }));
  if (account.appSinceMs !== null) details.push(t('factors.app'));
  details.push(...account.passkeys.map(({ name }) => `${t('factors.passkey')} ${name}`));
  if (hasFactor(account)) details.push(`${t('factors.recovery')}: ${account.recoveryCodes}`);
  if (!account.enabled) details.push(t('operators.disabled'));
  return details.join(' · ');
}

export function AccountList({ state: { accounts, provider } }: { state: SignInState }) {
  const { t } = useTranslation();
  const can = useCan();
  const [pending, setPending] = useState<AccountChange | null>(null);
  const applies = (action: ActionName, account: Account): boolean =>
    action === 'bind' ? provider !== null : hasFactor(account);
  const createButtonSpec = (action: ActionName, account: Account) => ({
    label: t(`accounts.${action}`),
    ariaLabel: `${account.id}: ${t(`accounts.${action}`)}`,
    shown: applies(action, account) && can(`signIn.${action}`),
    dangerous: action === 'removeFactor',
    onClick: () => setPending({ action, account }),
  });
  return (
    <Surface title={t('accounts.title')} flush>
      <DataTable<Account>
        bare
        name={t('accounts.title')}
        rows={accounts}
        columns={[
          { label: t('sessions.operator'), value: (row) => row.id },
          badgeColumn(
            t('sessions.by'),
            (row) => t(`accounts.way.${getSignInMethod(row)}`),
            (row) => (getSignInMethod(row) === 'password' ? 'warn' : 'calm'),
          ),
          { label: t('list.details'), value: (row) => formatDetails(row, t) },
        ]}
        rowKey={(row) => row.id}
        rowButtons={(row) => [createButtonSpec('removeFactor', row), createButtonSpec('bind', row)]}
      />
      {pending && <AccountDialog {...pending} onClose={() => setPending(null)} />}
    </Surface>
  );
}

function AccountDialog({ action, account, onClose }: AccountChange & { onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ subject: account.subject ?? '', factor: 'all' });
  const { subject, factor } = form.values;
  const { id } = account;
  const perform = async (reason: string): Promise<void> => {
    if (action === 'bind') await api.signIn.bind.mutate({ id, subject: subject.trim() || null, reason });
    else await api.signIn.removeFactor.mutate({ id, factor, reason });
  };
  return (
    <ReasonDialog
      title={t(`accounts.${action}`)}
      explanation={t(`accounts.${action}Text`, { id })}
      onClose={onClose}
      onConfirm={perform}
      invalidates={ALL_QUERIES}
    >
      {action === 'bind' ? (
        <TextInput
          label={t('accounts.subject')}
          description={t('accounts.subjectHelp')}
          {...form.field('subject')}
          data-autofocus
        />
      ) : (
        <SelectField
          label={t('accounts.which')}
          data={[
            { value: 'all', label: t('accounts.all') },
            ...(account.appSinceMs === null ? [] : [{ value: 'app', label: t('factors.app') }]),
            ...account.passkeys.map(({ id: value, name }) => ({ value, label: name })),
          ]}
          {...form.field('factor')}
        />
      )}
    </ReasonDialog>
  );
}
