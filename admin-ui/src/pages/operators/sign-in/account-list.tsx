/** Each operator's sign-in method, with actions to remove a lost factor or link the operator to an identity provider account. */

import { TextInput } from '@mantine/core';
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

export function AccountList({ state: { accounts, provider } }: { state: SignInState }) {
  const { t } = useTranslation();
  const can = useCan();
  const [pending, setPending] = useState<AccountChange | null>(null);
  const formatDetails = (account: Account): string =>
    [
      account.subject ?? [],
      account.providerCheck
        ? t(`sso.status.${account.providerCheck.status}`, { problem: account.providerCheck.problem })
        : [],
      account.appSinceMs === null ? [] : t('factors.app'),
      account.passkeys.map(({ name }) => `${t('factors.passkey')} ${name}`),
      hasFactor(account) ? `${t('factors.recovery')}: ${account.recoveryCodes}` : [],
      account.enabled ? [] : t('operators.disabled'),
    ]
      .flat()
      .join(' · ');
  const createButtonSpec = (action: ActionName, account: Account, applies: boolean) => ({
    label: t(`accounts.${action}`),
    ariaLabel: `${account.id}: ${t(`accounts.${action}`)}`,
    shown: applies && can(`signIn.${action}`),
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
          { label: t('list.details'), value: formatDetails },
        ]}
        rowKey={(row) => row.id}
        rowButtons={(row) => [
          createButtonSpec('removeFactor', row, hasFactor(row)),
          createButtonSpec('bind', row, provider !== null),
        ]}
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
