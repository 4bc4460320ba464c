/** The certificate profiles for new user certificates, by mail domain. */

import { Group, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ProfileRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { NumberField } from '#ui/components/fields.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { DomainSelect } from './domain-select.tsx';

const KEY_TYPES = INPUTS.issuance.setProfile.profile.key;
const formatKeyType = (key: string): string => key.toUpperCase().replace('RSA-', 'RSA ');
/** For example, `ML-KEM-768 + ML-DSA-65`. */
const formatPostQuantum = (keys: string): string => keys.toUpperCase().replace('+', ' + ');
const DEFAULT_PROFILE: ProfileRow = {
  domain: '*',
  profile: { validityDays: 730, key: 'rsa-3072', certificates: 'two', organization: null },
};
const NO_ORGANIZATION = { name: '', identifier: '', country: '' };

const domainLabel = ({ domain }: ProfileRow, t: TFunction): string =>
  domain === '*' ? t('profiles.all') : domain;

const profileColumns = (t: TFunction): Column<ProfileRow>[] => [
  { label: t('list.domain'), value: (row) => domainLabel(row, t) },
  { label: t('profiles.validity'), value: ({ profile }) => profile.validityDays, fit: 'number' },
  { label: t('profiles.key'), value: ({ profile }) => formatKeyType(profile.key) },
  { label: t('profiles.number'), value: ({ profile }) => t(`profiles.certificates.${profile.certificates}`) },
  { label: t('profiles.postQuantum'), value: ({ profile }) => formatPostQuantum(profile.postQuantum ?? '') },
  { label: t('profiles.organization'), value: ({ profile }) => profile.organization?.name ?? null },
];

export function ProfilesCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<ProfileRow | null>(null);
  const query = useQuery(trpc.issuance.profiles.queryOptions());
  const canEdit = can('issuance.setProfile');
  const rowButtons = (row: ProfileRow): RowButtonSpec[] => [
    { label: t('profiles.change'), shown: canEdit, onClick: () => setEditing(row) },
    {
      label: t('profiles.removeAction'),
      ariaLabel: t('profiles.remove', { name: domainLabel(row, t) }),
      shown: canEdit,
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          needsReason={false}
          title={t('profiles.removeTitle')}
          explanation={t('profiles.removeText')}
          action={t('profiles.removeAction')}
          dangerous
          onClose={close}
          onConfirm={(reason) => api.issuance.removeProfile.mutate({ domain: row.domain, reason })}
          invalidates={[trpc.issuance.profiles]}
        />
      ),
    },
  ];
  return (
    <Surface
      title={t('profiles.title')}
      aside={
        canEdit && <RowButton onClick={() => setEditing(DEFAULT_PROFILE)}>{t('profiles.add')}</RowButton>
      }
      flush
    >
      <BodyText px="md" pb="sm">
        {t('profiles.text')}
      </BodyText>
      <QueryResult query={query}>
        {(rows) => (
          <DataTable
            bare
            name={t('profiles.title')}
            rows={rows}
            columns={profileColumns(t)}
            rowKey={(row) => row.domain}
            rowButtons={rowButtons}
          />
        )}
      </QueryResult>
      {editing && <ProfileDialog row={editing} onClose={() => setEditing(null)} />}
    </Surface>
  );
}

function ProfileDialog({ row, onClose }: { row: ProfileRow; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({
    domain: row.domain,
    profile: row.profile,
    organization: row.profile.organization ?? NO_ORGANIZATION,
  });
  const { domain, profile, organization } = form.values;
  const hasOrganization = organization.name.trim() !== '';
  return (
    <ReasonDialog
      needsReason={false}
      title={t('profiles.title')}
      explanation={t('profiles.later')}
      action={t('profiles.save')}
      onClose={onClose}
      onConfirm={async (reason) => {
        const changed = { ...profile, organization: hasOrganization ? organization : null };
        await api.issuance.setProfile.mutate({ domain, profile: changed, reason });
      }}
      invalidates={[trpc.issuance.profiles]}
    >
      <DomainSelect {...form.field('domain')} />
      <NumberField
        label={t('profiles.validity')}
        {...INPUTS.issuance.setProfile.profile.validityDays}
        {...form.field('profile.validityDays')}
      />
      <SelectField
        label={t('profiles.key')}
        description={t('profiles.keyHelp')}
        {...form.field('profile.key')}
        data={KEY_TYPES.map((value) => ({ value, label: formatKeyType(value) }))}
      />
      <SelectField
        label={t('profiles.number')}
        {...form.field('profile.certificates')}
        data={(['two', 'one'] as const).map((value) => ({
          value,
          label: t(`profiles.certificates.${value}`),
        }))}
      />
      <SelectField
        label={t('profiles.postQuantum')}
        description={t('profiles.postQuantumHelp')}
        value={profile.postQuantum ?? ''}
        onChange={(keys) => form.setValues({ profile: { ...profile, postQuantum: keys || undefined } })}
        data={[
          { value: '', label: t('profiles.noPostQuantum') },
          ...INPUTS.issuance.setProfile.profile.postQuantum.map((value) => ({
            value,
            label: formatPostQuantum(value),
          })),
        ]}
      />
      <TextInput
        label={t('profiles.organization')}
        description={t('profiles.organizationHelp')}
        {...INPUTS.issuance.setProfile.profile.organization.name}
        {...form.field('organization.name')}
      />
      {hasOrganization && (
        <Group grow align="flex-start">
          <TextInput
            label={t('profiles.registration')}
            placeholder="NTRNL-12345678"
            {...form.parsed('organization.identifier', (text) => text.trim())}
            required
          />
          <TextInput
            label={t('profiles.country')}
            placeholder="NL"
            maxLength={2}
            {...form.parsed('organization.country', (text) => text.toUpperCase())}
            required
          />
        </Group>
      )}
    </ReasonDialog>
  );
}
