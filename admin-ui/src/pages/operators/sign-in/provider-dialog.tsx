/** Edits the settings of the identity provider, and how its claims map to roles. */

import { Checkbox, Group, PasswordInput, Textarea, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { ALL_QUERIES, trpc } from '#ui/api/query-client.ts';
import type { SignInState } from '#ui/api/types.ts';
import { type FieldProps, NumberField, TextField } from '#ui/components/fields.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { ROLES } from '../roles.ts';

type Provider = NonNullable<SignInState['provider']>;

type RoleMappings = Provider['roles'];

const DEFAULT_PROVIDER = { name: '', issuer: '', clientId: '', trust: '', scopes: 'profile', rolesClaim: '' };

const splitWords = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

export function ProviderDialog({ provider, onClose }: Pick<SignInState, 'provider'> & { onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({
    ...DEFAULT_PROVIDER,
    checkAccounts: true,
    graceHours: 24,
    ...provider,
    acr: provider?.acr.join(' ') ?? '',
    amr: provider?.amr.join(' ') ?? '',
    secret: '',
    pages: provider?.pages.join(' ') ?? location.origin,
  });
  const values = form.values;
  const [roles, setRoles] = useState<RoleMappings>(provider?.roles ?? []);
  const field = (name: keyof typeof DEFAULT_PROVIDER | 'secret' | 'pages' | 'acr' | 'amr') => ({
    label: t(`provider.field.${name}`),
    description: t(`provider.help.${name}`),
    ...form.field(name),
  });
  const adminUrls = splitWords(values.pages);
  const save = async (reason: string): Promise<void> => {
    const mappings = values.rolesClaim.trim() === '' ? [] : roles.filter(({ value }) => value.trim() !== '');
    await api.signIn.setProvider.mutate({
      ...values,
      secret: values.secret || undefined,
      pages: adminUrls,
      roles: mappings,
      acr: splitWords(values.acr),
      amr: splitWords(values.amr),
      reason,
    });
  };
  const redirectUris = adminUrls.map((page) => `${page.replace(/\/$/, '')}/sign-in/return`).join(', ');
  return (
    <ReasonDialog
      title={t('provider.title')}
      explanation={<span className="sg-long">{t('provider.setText', { returns: redirectUris })}</span>}
      action={t('provider.save')}
      onClose={onClose}
      onConfirm={save}
      invalidates={ALL_QUERIES}
    >
      <TextInput required data-autofocus {...field('name')} />
      <TextInput required {...field('issuer')} />
      <TextInput required {...field('clientId')} />
      <PasswordInput required={provider?.issuer !== values.issuer} autoComplete="off" {...field('secret')} />
      <TextInput required {...field('pages')} />
      <TextInput {...field('scopes')} />
      <Textarea rows={2} {...field('trust')} />
      <TextInput {...field('rolesClaim')} />
      {values.rolesClaim.trim() !== '' && <RoleMappingFields value={roles} onChange={setRoles} />}
      <TextInput {...field('amr')} />
      <TextInput {...field('acr')} />
      <Checkbox
        label={t('sso.checkAccounts')}
        description={t('sso.checkAccountsHelp')}
        {...form.checkbox('checkAccounts')}
      />
      {values.checkAccounts && (
        <NumberField
          label={t('sso.graceHours')}
          description={t('sso.graceHoursHelp')}
          {...INPUTS.signIn.setProvider.graceHours}
          {...form.field('graceHours')}
        />
      )}
    </ReasonDialog>
  );
}

/** Always shows one blank row, which becomes a mapping when typed into. Emptied rows are dropped on saving. */
function RoleMappingFields({ value: roles, onChange }: FieldProps<RoleMappings>) {
  const { t } = useTranslation();
  const customRoles = useQuery(trpc.roles.list.queryOptions()).data?.roles ?? [];
  const choices = [
    ...ROLES.map((value) => ({ value, label: t(`role.${value}`) })),
    ...customRoles.map(({ name }) => name),
  ];
  return [...roles, { value: '', role: 'auditor' }].map((mapping, index) => {
    const update = (change: Partial<RoleMappings[number]>): void =>
      onChange(roles.toSpliced(index, 1, { ...mapping, ...change }));
    return (
      // biome-ignore lint/suspicious/noArrayIndexKey: rows are only appended, and their text changes during typing.
      <Group key={index} grow gap="sm">
        <TextField
          label={t('provider.value')}
          value={mapping.value}
          onChange={(input) => update({ value: input })}
        />
        <SelectField
          label={t('provider.role')}
          data={choices}
          value={mapping.role}
          onChange={(choice) => update({ role: choice })}
        />
      </Group>
    );
  });
}
