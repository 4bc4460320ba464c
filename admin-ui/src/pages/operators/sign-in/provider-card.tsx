/** The organisation's identity provider and its settings. */

import { Checkbox, Group, PasswordInput, Stack, Textarea, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { ALL_QUERIES, trpc } from '#ui/api/query-client.ts';
import type { SignInState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { type FieldProps, NumberField, TextField } from '#ui/components/fields.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText, Caption } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { ROLES } from '../roles.ts';

type Provider = NonNullable<SignInState['provider']>;
type RoleMappings = Provider['roles'];

export function ProviderCard({ provider }: Pick<SignInState, 'provider'>) {
  const { t } = useTranslation();
  const can = useCan();
  const [action, setAction] = useState<'set' | 'remove' | null>(null);
  const onClose = () => setAction(null);
  return (
    <Surface title={t('provider.title')}>
      <Stack gap="sm" className="sg-long">
        <BodyText>
          {provider ? `${provider.name} · ${provider.issuer} · ${provider.clientId}` : t('provider.lead')}
        </BodyText>
        {provider?.roles.map(({ value, role }) => (
          <Caption key={`${value} ${role}`}>
            {provider.rolesClaim} = {value}: {t(`role.${role}`, role)}
          </Caption>
        ))}
        {provider?.checkAccounts && <Caption>{t('sso.checksOn', { hours: provider.graceHours })}</Caption>}
        {provider?.checkAccounts === false && <Notice tone="warn">{t('sso.checksOff')}</Notice>}
        {can('signIn.setProvider') && (
          <Group gap="sm">
            <SecondaryButton onClick={() => setAction('set')}>
              {t(provider ? 'provider.change' : 'provider.add')}
            </SecondaryButton>
            {provider && (
              <SecondaryButton onClick={() => setAction('remove')}>{t('provider.remove')}</SecondaryButton>
            )}
          </Group>
        )}
      </Stack>
      {action === 'set' && <ProviderDialog provider={provider} onClose={onClose} />}
      <ReasonDialog
        opened={action === 'remove'}
        title={t('provider.remove')}
        explanation={t('provider.removeText')}
        dangerous
        onClose={onClose}
        onConfirm={(reason) => api.signIn.removeProvider.mutate({ reason })}
        invalidates={ALL_QUERIES}
      />
    </Surface>
  );
}

const DEFAULT_PROVIDER = { name: '', issuer: '', clientId: '', trust: '', scopes: 'profile', rolesClaim: '' };

const splitWords = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

function ProviderDialog({ provider, onClose }: Pick<SignInState, 'provider'> & { onClose(): void }) {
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
    const update = (change: object): void =>
      onChange([...roles.slice(0, index), { ...mapping, ...change }, ...roles.slice(index + 1)]);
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
